// A browser can connect if the network only allows UDP, only TCP, or only a TURN relay.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join as path } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { eventually, join, launch, moves, receivesMedia, visit } from './lib/browser.mjs';
import { addInterface } from './lib/network.mjs';
import { startNode } from './lib/process.mjs';

const run = promisify(execFile);
/** Browsers only use TCP candidates in the network of the selected interface, so all addresses are on loopback. */
const NODE = '127.0.0.1';
const RELAY = '127.0.0.2';
/** With IPv6 the addresses must belong to a network interface. */
const ADDRESS_V6 = 'fd99::1';
const RELAY_PORT = 3478;
const TCP_PORT = 4520;
const SECRET = 'north-by-northwest';
/** A library that changes the clock of the program into which it is preloaded. */
const CLOCK_LIBRARY = fileURLToPath(new URL('../src/disturb/disturb.c', import.meta.url));
/** Credentials are valid for one day. */
const TWO_DAYS_NS = 2n * 86_400_000_000_000n;

/** For IPv4 and IPv6. */
const TABLES = ['iptables', 'ip6tables'];

let browser;
let folder;
const running = [];
before(async () => {
  addInterface(`${ADDRESS_V6}/64`);
  folder = await mkdtemp(path(tmpdir(), `plenary-${process.pid}-doors-`));
  browser = await launch();
});
afterEach(async () => {
  // The pages of a failed test would slow down the next ones.
  await Promise.all(browser.contexts().map((context) => context.close()));
  for (const table of TABLES) await run(table, ['-F', 'OUTPUT']);
  for (const one of running.splice(0).reverse()) await one.stop();
});
after(async () => {
  await browser?.close();
  await rm(folder, { recursive: true, force: true });
});

/** Blocks packets of the browser that match any of these rules. */
async function block(...rules) {
  for (const rule of rules) {
    const refuse = rule.startsWith('-p tcp') ? ['REJECT', '--reject-with', 'tcp-reset'] : ['DROP'];
    await run('iptables', ['-A', 'OUTPUT', ...rule.split(' '), '!', '-s', RELAY, '-j', ...refuse]);
    await run('ip6tables', ['-A', 'OUTPUT', ...rule.split(' '), '-j', ...refuse]);
  }
}

async function node({ relays = [], secret = SECRET, media = NODE, environment } = {}) {
  const urls = JSON.stringify(relays.map((transport) => `turn:${RELAY}:${RELAY_PORT}?transport=${transport}`));
  const started = await startNode(`[media]\nlisten = "${media}:0"\ntcp = "${media}:${TCP_PORT}"\nworkers = 2\n[turn]\nurls = ${urls}\nsecret = "${secret}"`, environment);
  running.push(started);
  return started;
}

/** The environment in which a program's clock is slow by this time. */
async function slowClock(ns) {
  const [library, page] = [path(folder, 'disturb.so'), path(folder, 'disturb.page')];
  await run('cc', ['-shared', '-fPIC', '-O2', '-o', library, CLOCK_LIBRARY, '-ldl']);
  await writeFile(page, new BigInt64Array([-ns, 0n]));
  return { LD_PRELOAD: library, DISTURB_PAGE: page };
}

/** The rules that match all direct paths to a node with these media addresses. */
const directPaths = (media) => [`-p tcp --dport ${TCP_PORT}`, ...media.split(',').map((address) => `-p udp --dport ${address.split(':').at(-1)}`)];

/** Starts coturn with a shared secret for temporary credentials. */
async function relay() {
  const file = path(folder, 'turnserver.conf');
  const lines = ['use-auth-secret', `static-auth-secret=${SECRET}`, 'realm=test', `listening-ip=${RELAY}`, `relay-ip=${RELAY}`, `listening-port=${RELAY_PORT}`];
  await writeFile(file, [...lines, 'no-tls', 'no-dtls', 'no-cli', 'allow-loopback-peers', 'log-file=/dev/null', `pidfile=${folder}/turnserver.pid`, `userdb=${folder}/turndb`, ''].join('\n'));
  const child = spawn('turnserver', ['-c', file], { stdio: 'ignore' });
  running.push({
    async stop() {
      child.kill('SIGKILL');
      if (child.exitCode === null) await once(child, 'exit');
    },
  });
  while (!(await acceptsConnections())) assert.equal(child.exitCode, null, 'the relay has ended');
}

/** Whether the relay accepts connections. */
async function acceptsConnections() {
  const socket = connect(RELAY_PORT, RELAY);
  const open = await new Promise((resolve) => socket.once('connect', () => resolve(true)).once('error', () => setTimeout(resolve, 50, false)));
  socket.destroy();
  return open;
}

/** The network path of the media, and the local port. */
const networkPath = (page) =>
  page.evaluate(async () => {
    const report = await window.plenary.pc.getStats();
    const transport = [...report.values()].find(({ type }) => type === 'transport');
    const { localCandidateId, remoteCandidateId } = report.get(transport.selectedCandidatePairId);
    const [local, remote] = [report.get(localCandidateId), report.get(remoteCandidateId)];
    return { path: `${local.candidateType === 'relay' ? `relay, ${local.relayProtocol}` : local.protocol} to ${remote.address}`, port: local.port };
  });

async function meet(url, expected) {
  const ada = await join(await visit(browser, url), 'Ada');
  const bob = await join(await visit(browser, url), 'Bob');
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
  assert.deepEqual([(await networkPath(ada)).path, (await networkPath(bob)).path], [expected, expected]);
  assert.deepEqual([...ada.faults, ...bob.faults], []);
  await Promise.all([ada.context().close(), bob.context().close()]);
}

test('without restrictions, media uses UDP', async () => {
  await meet((await node()).url, `udp to ${NODE}`);
});

test('media uses IPv6', async () => {
  await meet((await node({ media: `[${ADDRESS_V6}]` })).url, `udp to ${ADDRESS_V6}`);
});

test('when a network path fails, the session continues on another one', async (t) => {
  const { url } = await node({ media: `[${ADDRESS_V6}]` });
  await block(`-p tcp --dport ${TCP_PORT}`);
  const ada = await join(await visit(browser, url), 'Ada');
  const bob = await join(await visit(browser, url), 'Bob');
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
  const before = await ada.evaluate(() => window.plenary.debug());
  // Like a new address of the network interface: packets from the old one are dropped.
  const { port } = await networkPath(ada);
  await block(`-p udp --sport ${port}`, `-p udp --dport ${port}`);
  const from = performance.now();
  await eventually('Ada restarts ICE', ada, (offers) => window.plenary.debug().offers > offers, before.offers);
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
  t.diagnostic(`media continues on another path after ${Math.round(performance.now() - from)} ms`);
  const later = await ada.evaluate(() => window.plenary.debug());
  // A new session would start with new counters.
  assert.ok(later.offers > before.offers);
  assert.equal(later.participant, before.participant);
  assert.equal(later.slots.length, before.slots.length);
  await Promise.all([ada.context().close(), bob.context().close()]);
});

test('when all its sockets fall silent, a page resumes on new ones', async (t) => {
  const { url } = await node();
  await block(`-p tcp --dport ${TCP_PORT}`);
  const ada = await join(await visit(browser, url), 'Ada');
  const { stdout: sockets } = await run('ss', ['-Htn', 'state', 'established', `dport = :${new URL(url).port}`]);
  const bob = await join(await visit(browser, url), 'Bob');
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
  const participant = () => ada.evaluate(() => window.plenary.debug().participant);
  const before = await participant();
  const ports = { tcp: sockets.trim().split('\n').map((line) => /:(\d+)/u.exec(line)[1]), udp: [(await networkPath(ada)).port] };
  const from = performance.now();
  await moves(ada, 'Ada', async () => {
    for (const [protocol, list] of Object.entries(ports))
      await run('iptables', `-A OUTPUT -p ${protocol} -m multiport --ports ${list} -j DROP`.split(' '));
  });
  t.diagnostic(`connected again after ${Math.round(performance.now() - from)} ms`);
  assert.equal(await ada.evaluate(() => window.frames.length), 1, 'Ada is on a bridge');
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
  await eventually('Ada has left the bridge', ada, () => window.plenary.pc instanceof RTCPeerConnection && window.frames.length === 0);
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
  assert.equal(await participant(), before);
  await Promise.all([ada.context().close(), bob.context().close()]);
});

test('without UDP, media uses TCP', async () => {
  const { url } = await node();
  await block('-p udp');
  await meet(url, `tcp to ${NODE}`);
});

test('without a direct path, media uses a relay over UDP', async () => {
  await relay();
  const { url, media } = await node({ relays: ['udp'] });
  await block(...directPaths(media));
  await meet(url, `relay, udp to ${NODE}`);
});

test('without UDP and a direct path, media uses a relay over TCP', async () => {
  await relay();
  const { url, media } = await node({ relays: ['udp', 'tcp'] });
  await block(...directPaths(media), `-p udp --dport ${RELAY_PORT}`);
  await meet(url, `relay, tcp to ${NODE}`);
});

test('the page names a relay that rejects the credentials', async () => {
  await relay();
  const { url, media } = await node({ relays: ['udp'], secret: 'another' });
  await block(...directPaths(media));
  const ada = await join(await visit(browser, url), 'Ada');
  await ada.getByText(`The TURN server ${RELAY}:${RELAY_PORT} rejected the credentials (401)`).waitFor();
  await ada.context().close();
});

test('the page says that the credentials of a relay have expired', async () => {
  await relay();
  const { url, media } = await node({ relays: ['udp'], environment: await slowClock(TWO_DAYS_NS) });
  await block(...directPaths(media));
  const ada = await join(await visit(browser, url), 'Ada');
  await ada.getByText(`The TURN server ${RELAY}:${RELAY_PORT} rejected expired credentials (401)`).waitFor();
  await ada.context().close();
});
