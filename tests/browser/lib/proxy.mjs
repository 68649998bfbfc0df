// A proxy that passes each connection on to the next node that is ready.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

const CHECK_INTERVAL_MS = 500;

export async function startProxy(origins, ownPort = 0) {
  const proxy = {};
  const ready = origins.map(() => true);
  let next = 0;
  const check = () => {
    for (const [index, origin] of origins.entries()) {
      const signal = AbortSignal.timeout(CHECK_INTERVAL_MS);
      fetch(`${origin}/readyz`, { signal }).then(({ ok }) => (ready[index] = ok), () => (ready[index] = false));
    }
  };
  const checks = setInterval(check, CHECK_INTERVAL_MS);
  const choose = () => {
    const order = origins.map((_, offset) => (next + offset) % origins.length);
    const chosen = order.find((index) => ready[index]) ?? order[0];
    next = chosen + 1;
    return chosen;
  };
  const clients = new Set();
  /** Closes all connections, as a proxy does when it restarts. */
  proxy.cut = () => clients.forEach((client) => client.destroy());
  const server = createServer((client) => {
    clients.add(client.on('close', () => clients.delete(client)));
    const { hostname, port } = new URL(origins[choose()]);
    const node = connect(Number(port), hostname);
    for (const [from, to] of [[client, node], [node, client]]) {
      from.on('error', () => to.destroy());
      from.pipe(to);
      from.on('close', () => to.destroy());
    }
  });
  server.listen(ownPort, '127.0.0.1');
  await once(server, 'listening');
  proxy.origin = `http://127.0.0.1:${server.address().port}`;
  proxy.stop = () => {
    clearInterval(checks);
    server.close();
  };
  return proxy;
}
