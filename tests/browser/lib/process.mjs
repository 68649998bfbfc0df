// Starts Plenary: one node, or a cluster with scripts/cluster.
import assert from 'node:assert/strict';
import { execFile, spawn, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { post } from './rest.mjs';
import { saveLog } from './results.mjs';

const run = promisify(execFile);
const CLUSTER = fileURLToPath(new URL('../../../scripts/cluster', import.meta.url));
const BINARY = process.env.PLENARY_BIN;
const START_MS = 30_000;

/** These run last to first when the process exits, so that a failed test leaves nothing behind but the logs. */
const cleanups = [];
process.on('exit', () => cleanups.reverse().forEach((cleanup) => cleanup()));

/** Creates a temporary folder for a node or a cluster. */
export async function folder(name) {
  const home = await mkdtemp(join(tmpdir(), `${name}-`));
  cleanups.push(() => rmSync(home, { recursive: true, force: true, maxRetries: 3 }));
  return home;
}

/** The errors in a log: lines at ERROR, and panics. */
export function errorLines(log) {
  return log.split('\n').filter((line) => line.startsWith("thread '") || line.split(/\s+/u).slice(0, 2).includes('ERROR'));
}

/** Starts `plenary dev` on a free port. `url` is that of its meeting, and `hostUrl` the link for its host. */
export async function startDev() {
  const home = await folder('dev');
  const node = await startProcess(['dev', '--port', '0', '--data', home], home, /(http:\/\/\S+\/m\/meeting_\w+)#token=\S+/u);
  const [hostUrl, url] = node.found;
  return { ...node, url, hostUrl, origin: new URL(url).origin };
}

/** Starts a node with this configuration and environment, and a live meeting, which `end` ends. `media` has its media addresses, and `token` is that of the host. */
export async function startNode(configuration, environment = {}) {
  const home = await folder('node');
  const file = join(home, 'plenary.toml');
  const local = '127.0.0.1:0';
  const rest = Object.entries({ http: local, control: local, media_link: local }).map(([part, listen]) => `[${part}]\nlisten = "${listen}"`);
  await writeFile(file, [`data_dir = "${home}/data"`, configuration, ...rest, '[auth]', 'guest_users = true', '[limits]', 'requests = 0', 'meetings = 0', 'joins = 0', ''].join('\n'));
  const node = await startProcess(['node', '--init', '--config', file], home, /^ready http=(\S+) .*media=(\S+)/u, { environment });
  const [, http, media] = node.found;
  const origin = `http://${http}`;
  try {
    const { token } = await post(origin, '/api/auth/guest', { name: 'host' });
    const { id } = await post(origin, '/api/meeting', { meeting_name: 'Doors', meeting_type: 'instant', guests_allowed: true }, token);
    await post(origin, `/api/meeting/${id}/start`, {}, token);
    return { ...node, origin, url: `${origin}/m/${id}`, media, token, data: `${home}/data`, end: () => post(origin, `/api/meeting/${id}/end`, {}, token) };
  } catch (error) {
    // The caller gets no node to stop, and a running one would keep the test from ending.
    await node.kill('SIGKILL');
    throw error;
  }
}

/** Runs a command of Plenary and returns its output. */
export async function runCommand(...args) {
  return (await run(BINARY, args)).stdout;
}

/** On a busy machine, nodes would refuse people. */
const NO_LOAD_LIMITS = { PLENARY__MEDIA__SOFT_LIMIT: '0', PLENARY__MEDIA__HARD_LIMIT: '0' };

/** Starts Plenary, after `prefix` if there is one, and waits for a line that matches `expected`; `found` is the match. */
export async function startProcess(args, home, expected, { environment = {}, prefix = [], binary = BINARY } = {}) {
  const [command, ...words] = [...prefix, binary, ...args];
  const child = spawn(command, words, { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...NO_LOAD_LIMITS, ...environment } });
  let log = '';
  child.stderr.on('data', (data) => (log += data));
  cleanups.push(() => {
    child.kill('SIGKILL');
    saveLog(`${basename(home)}-${child.pid}`, log);
  });
  const ended = new Promise((resolve) => child.once('close', (code, signal) => resolve(code ?? signal)));
  const found = await new Promise((resolve, reject) => {
    const late = setTimeout(() => reject(new Error(`not ready in ${START_MS} ms:\n${log}`)), START_MS);
    const lines = createInterface({ input: child.stdout });
    lines.on('line', (line) => {
      log += `${line}\n`;
      const match = expected.exec(line);
      if (match === null) return;
      clearTimeout(late);
      resolve(match);
    });
    void ended.then((code) => reject(new Error(`plenary ${args[0]} ended with ${code}:\n${log}`)));
  });
  return {
    found,
    pid: child.pid,
    log: () => log,
    /** Sends a signal, and waits until the process has ended. */
    async kill(signal) {
      child.kill(signal);
      await ended;
    },
    /** Ends it with SIGINT; it must exit successfully and its log must not have errors. */
    async stop() {
      child.kill('SIGINT');
      const late = setTimeout(() => child.kill('SIGKILL'), 10_000);
      const code = await ended;
      clearTimeout(late);
      assert.deepEqual(errorLines(log), []);
      assert.equal(code, 0, `plenary ${args[0]} ended with ${code}:\n${log}`);
    },
  };
}

/** Keeps people on the node that a test has chosen for them. A later `--set` overrides this. */
const BY_ARRIVAL = ['--set', 'media.placement=arrival'];
/** Most tests have no use for a second media connection, which takes CPU time. */
const COLD_STANDBY = ['--set', 'http.warm_standby=false'];

/** Runs `scripts/cluster up` with these options: `nodes[i]` has the number, the origin and the URL of the common meeting. */
export async function startCluster(count, options = []) {
  const home = await folder('cluster');
  const cluster = (...args) => run(CLUSTER, [...args, '--dir', home], { maxBuffer: 1 << 24 });
  let isUp = true;
  const takeDown = () => {
    if (!isUp) return;
    isUp = false;
    for (let number = 1; number <= count; number++) {
      const file = join(home, `node-${number}`, 'log');
      if (existsSync(file)) saveLog(`${basename(home)}-node-${number}`, readFileSync(file));
    }
    spawnSync(CLUSTER, ['down', '--dir', home], { stdio: 'inherit' });
  };
  cleanups.push(takeDown);
  const { stdout } = await cluster('up', '-n', String(count), '--bin', BINARY, ...BY_ARRIVAL, ...COLD_STANDBY, ...options);
  const nodes = [...stdout.matchAll(/^node (\d+) .*?(http:\/\/\S+)$/gmu)].map(([, number, url]) => ({
    number: Number(number),
    url,
    origin: new URL(url).origin,
  }));
  assert.equal(nodes.length, count, stdout);
  const running = new Set(nodes.map(({ number }) => number));
  const log = (number) => readFile(join(home, `node-${number}`, 'log'), 'utf8');
  const originOf = (number) => nodes.find((node) => node.number === number).origin;
  /** Waits until a node answers this request. */
  const untilAnswered = async (number, path, headers = {}) => {
    const deadline = Date.now() + START_MS;
    while (!(await fetch(`${originOf(number)}${path}`, { headers }).then(({ ok }) => ok, () => false))) {
      assert.ok(Date.now() < deadline, `node ${number} does not answer ${path} in ${START_MS} ms`);
      await sleep(100);
    }
  };
  return {
    nodes,
    log,
    /** The id that the cluster has given to a node. */
    id: async (number) => Number(/^ready .* node=(\d+)$/mu.exec(await readFile(join(home, `node-${number}`, 'out'), 'utf8'))[1]),
    /** The process id of a node. */
    pid: (number) => JSON.parse(readFileSync(join(home, 'state.json'), 'utf8')).nodes[number].pid,
    /** The data folder of a node. */
    data: (number) => join(home, `node-${number}`, 'data'),
    /** The bytes of media that the running nodes have sent to each other. */
    async relayedBytes() {
      const statuses = await Promise.all([...running].map((number) => runCommand('cluster', 'status', '--json', '--data-dir', this.data(number))));
      return statuses.flatMap((text) => JSON.parse(text).links).reduce((sum, link) => sum + link.datagram_bytes_sent, 0);
    },
    /** Sends a signal to a node. */
    async kill(number, signal = 'KILL') {
      await cluster('kill', String(number), signal);
      if (!['STOP', 'CONT'].includes(signal)) running.delete(number);
    },
    /** Starts a node that has ended. */
    async start(number) {
      await cluster('start', String(number));
      running.add(number);
    },
    /** Makes a node the leader. */
    async lead(number) {
      await cluster('lead', String(number));
    },
    /** Nodes of different parts, such as `1,2/3`, can't reach each other. Needs the option `--faults`. */
    async partition(parts) {
      await cluster('partition', parts);
    },
    /** Puts a node's clock ahead by so many seconds. Needs the option `--faults`. */
    async setClock(number, seconds) {
      await cluster('clock', String(number), `+${seconds}s`);
    },
    /** Moves everyone from a node to the others. */
    async drain(number) {
      await cluster('drain', String(number));
    },
    async heal() {
      await cluster('heal');
    },
    /** Waits until a node serves requests. */
    async untilReady(number) {
      await untilAnswered(number, '/readyz');
    },
    /** Waits until a node has a leader whom a majority follows. The node that was killed may have been the leader. */
    async untilElected(number) {
      const { token } = await post(originOf(number), '/api/auth/guest', { name: 'voter' });
      await untilAnswered(number, '/api/meeting', { authorization: `Bearer ${token}`, 'plenary-consistency': 'linearizable' });
    },
    async stop() {
      const logs = await Promise.all(nodes.map(({ number }) => log(number)));
      // `down` alone would wait while the nodes try to hand their participants to each other.
      if (running.size > 0) await cluster('kill', [...running].join(','));
      takeDown();
      assert.deepEqual(logs.flatMap(errorLines), []);
    },
  };
}
