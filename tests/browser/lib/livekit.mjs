// LiveKit's unmodified SDKs as participants. Each is named after the colour of its video, plays a tone and greets the room.
//
// Each client has `heard()`, which returns `{ NAME: { frames, wrong, loud, greetings } }`: the number of video frames under that
// name, those of them with another colour, the audio frames that were not silent, and the data packets with the sender's name.
// `republish()` replaces its video track, and `reconnected()` waits for the end of its first reconnection.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { extname } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before } from 'node:test';
import { fileURLToPath } from 'node:url';

import { build } from 'esbuild';
import { AccessToken } from 'livekit-server-sdk';

import { launch, newPage, until } from './browser.mjs';
import { COLOURS } from './crowd.mjs';
import { addInterface } from './network.mjs';
import { runCommand, startCluster } from './process.mjs';
import { post } from './rest.mjs';

const path = (name) => fileURLToPath(new URL(name, import.meta.url));
const PYTHON = { ...process.env, PYTHONPATH: path('../../../.run/browser/requirements') };
export const socketUrl = (origin) => origin.replace('http', 'ws');

/** Starts a cluster that has a key, a browser and the site of `page.mjs` before the first test; ends them after the last. */
export function useLiveKit(nodes, options = []) {
  const shared = {};
  before(async () => {
    addInterface();
    [shared.cluster, shared.browser, shared.site] = await Promise.all([startCluster(nodes, options), launch(), servePage('page.mjs')]);
    shared.origins = shared.cluster.nodes.map(({ origin }) => origin);
    shared.key = await createKey(shared.cluster);
  });
  after(async () => {
    shared.site?.stop();
    await shared.browser?.close();
    await shared.cluster?.stop();
  });
  return shared;
}

/** Creates a key in a cluster. `token(name, room)` signs an access token with it, and `admin` is an administrator's user token. */
export async function createKey(cluster) {
  const admin = (await runCommand('token', 'user', '--user', 'root', '--type', 'admin', '--data-dir', cluster.data(1))).trim();
  const { id, secret } = await post(cluster.nodes[0].origin, '/api/livekit/keys', { name: 'Tests' }, admin);
  const token = (name, room, grants = {}) => {
    const access = new AccessToken(id, secret, { identity: `id-${name}`, name });
    access.addGrant({ room, roomJoin: true, ...grants });
    return access.toJwt();
  };
  return { id, secret, admin, token };
}

/** Serves a page with one of the scripts in `livekit/`, on an origin of its own. */
export async function servePage(script) {
  const entryPoints = { page: path(`livekit/${script}`), worker: fileURLToPath(import.meta.resolve('livekit-client/e2ee-worker')) };
  const { outputFiles } = await build({ entryPoints, bundle: true, format: 'esm', write: false, outdir: '/' });
  const page = '<!doctype html><meta charset=utf-8><link rel=stylesheet href=/page.css><script type=module src=/page.js></script><body style="margin: 0">';
  const server = createServer((request, response) => {
    response.setHeader('content-type', { '.css': 'text/css', '.js': 'text/javascript' }[extname(request.url)] ?? 'text/html');
    response.end(request.url === '/' ? page : outputFiles.find((one) => one.path === request.url)?.contents);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { origin: `http://127.0.0.1:${server.address().port}`, stop: () => server.close().closeAllConnections() };
}

/** `livekit-client` in a page of `site`, where `window.room` is its room. */
export async function inBrowser(browser, site, origin, token, options = {}) {
  const page = await newPage(browser);
  const load = async () => {
    await page.goto(site.origin);
    await page.evaluate((given) => window.start(given), { url: socketUrl(origin), token, colours: COLOURS, options });
  };
  await load();
  const run = (action) => () => page.evaluate(action);
  const [heard, republish, reconnected] = [() => window.heard(), () => window.republish(), () => window.reconnected].map(run);
  return { page, heard, republish, reconnected, reload: load, close: () => page.context().close() };
}

/** Runs a program in `livekit/` that answers each line with a line of JSON, and ends with its input. */
export function startProgram(name, args, environment = {}) {
  const command = name.endsWith('.py') ? 'python3' : process.execPath;
  const child = spawn(command, [path(`livekit/${name}`), ...args], { stdio: ['pipe', 'pipe', 'inherit'], env: { ...PYTHON, ...environment } });
  const ended = once(child, 'exit');
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const ask = async (line) => {
    child.stdin.write(`${line}\n`);
    const { value, done } = await lines.next();
    assert.ok(!done, `${name} has ended`);
    return JSON.parse(value);
  };
  const close = async () => {
    child.stdin.end();
    // The SDKs can hang after a failed test.
    const late = setTimeout(() => child.kill('SIGKILL'), 10_000);
    await ended;
    clearTimeout(late);
  };
  return { ask, close };
}

async function inProcess(name, origin, token, ...args) {
  const { ask, close } = startProgram(name, [socketUrl(origin), token, JSON.stringify(COLOURS), ...args]);
  await ask('heard');
  return { heard: () => ask('heard'), republish: () => ask('republish'), reconnected: () => ask('reconnected'), close };
}

/** `@livekit/rtc-node`. */
export const inNode = (origin, token) => inProcess('node.mjs', origin, token);

/** Python's `livekit`, with one PeerConnection or two. */
export const inPython = (origin, token, connections) => inProcess('client.py', origin, token, String(connections));

/** Starts a client for each name, and closes them all after the test. A starter gets the client's token. */
export async function startAll(t, key, room, starters) {
  const clients = {};
  t.after(() => Promise.all(Object.values(clients).map((client) => client.close())));
  for (const [name, start] of Object.entries(starters)) clients[name] = await start(await key.token(name, room));
  return clients;
}

/** Waits until a client has got more of these counts from each of these participants. */
export async function receives(client, who, names, counts = ['frames', 'loud', 'greetings']) {
  const before = await client.heard();
  let now;
  const hasMore = (name) => counts.every((count) => now[name]?.[count] > (before[name]?.[count] ?? 0) + (count === 'frames' ? 1 : 0));
  await until(`${who} receives ${names.join(', ')}`, async () => {
    now = await client.heard();
    return names.every(hasMore);
  }).catch((error) => assert.fail(`${error.message}\nbefore: ${JSON.stringify(before)}\nnow: ${JSON.stringify(now)}`));
}
