// Serves the page of calls without Plenary, and an endless download: `node site.mjs ADDRESS PORT`.
import { createServer } from 'node:http';

const [address, port] = process.argv.slice(2);
const CHUNK = Buffer.alloc(1 << 16);

createServer((request, response) => {
  const send = (error) => error || response.write(CHUNK, send);
  if (request.url === '/download') send();
  else response.setHeader('content-type', 'text/html').end('<!doctype html><video autoplay></video>');
}).listen(port, address, () => console.log('ready'));
