// What surrounds a live stream: a meeting, a cache, an RTMP server and the encoder's processes. The ports are fixed, since
// each test file has a network namespace of its own.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { eventually, until } from './browser.mjs';
import { folder, runCommand } from './process.mjs';
import { post } from './rest.mjs';

const CACHE_PORT = 8080;
export const CACHE = `http://127.0.0.1:${CACHE_PORT}`;
export const RTMP_PORT = 1935;
export const RTMP = `rtmp://127.0.0.1:${RTMP_PORT}/live`;
/** The nodes' environment. The browsers leave no CPU time to spare. */
export const STREAMING = { PLENARY__STREAMING__CDN_URL: CACHE, PLENARY__STREAMING__SPARE_CPU_PERCENT: '0', PLENARY__WEBHOOKS__PRIVATE_NETWORKS: '127.0.0.0/8' };

/** Runs ffmpeg, and returns its output. */
export const ffmpeg = async (...args) => (await promisify(execFile)('ffmpeg', ['-v', 'error', '-nostdin', ...args], { encoding: 'buffer', maxBuffer: 1 << 26 })).stdout;

/** Creates a meeting whose host may stream, which guests may not. */
export async function createMeeting(cluster) {
  const token = (await runCommand('token', 'user', '--user', 'ada', '--type', 'admin', '--data-dir', cluster.data(1))).trim();
  const { id } = await post(cluster.nodes[0].origin, '/api/meeting', { meeting_name: 'Graduation', meeting_type: 'instant', guests_allowed: true }, token);
  return { id, token };
}

/** Listens on loopback until the test ends. Returns the address. */
export async function listen(t, server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return `127.0.0.1:${server.address().port}`;
}

/** Returns a function that stops it. */
async function startNginx(home, port, configuration) {
  await writeFile(join(home, 'nginx.conf'), `daemon off; master_process off; pid nginx.pid; ${configuration}`);
  const nginx = spawn('nginx', ['-p', home, '-c', 'nginx.conf', '-e', 'stderr'], { stdio: ['ignore', 'ignore', 'inherit'] });
  await until('nginx listens', () => {
    const socket = connect(port, '127.0.0.1');
    return once(socket, 'connect').then(() => socket.destroy(), () => false);
  });
  return () => void nginx.kill('SIGKILL');
}

/** Starts the sample cache in front of the nodes. In `requests()`, `node` is empty if the cache has answered alone. */
export async function startCache(nodes) {
  const home = await folder('cache');
  const site = readFileSync(new URL('../../../deploy/nginx-cache.conf', import.meta.url), 'utf8')
    .replace('/var/cache/nginx-plenary', join(home, 'files'))
    .replace(/10\.0\.0\.(\d):4500/gu, (_, number) => new URL(nodes[number % nodes.length].origin).host)
    .replace('listen 80', `listen 127.0.0.1:${CACHE_PORT}`)
    .replace('access_log off', 'access_log requests.log fields');
  const fields = { path: '$request_uri', status: '$status', caching: '$sent_http_cache_control', cookies: '$http_cookie$sent_http_set_cookie', node: '$upstream_addr' };
  const stop = await startNginx(home, CACHE_PORT, `events { worker_connections 8192; } http { access_log off; log_format fields escape=json '${JSON.stringify(fields)}'; ${site} }`);
  return { stop, requests: () => readFileSync(join(home, 'requests.log'), 'utf8').split('\n').slice(0, -1).map((line) => JSON.parse(line)) };
}

/** Starts an RTMP server. `recordings(key)` has a file for each connection, oldest first. */
export async function startRtmp() {
  const home = await folder('rtmp');
  const stop = await startNginx(home, RTMP_PORT, `
    load_module /usr/lib/nginx/modules/ngx_rtmp_module.so;
    events {}
    rtmp {
      access_log off;
      server { listen 127.0.0.1:${RTMP_PORT}; application live { live on; record all; record_unique on; record_path ${home}; } }
    }`);
  return { stop, recordings: (key) => readdirSync(home).filter((name) => name.startsWith(key)).sort().map((name) => join(home, name)) };
}

/** The nodes and their child processes. `seconds` is CPU time, including that of children that have ended. */
export function processes() {
  const all = readdirSync('/proc').filter(Number).flatMap((pid) => {
    try {
      const [stat, command, status] = ['stat', 'cmdline', 'status'].map((file) => readFileSync(`/proc/${pid}/${file}`, 'utf8'));
      // proc_pid_stat(5), from the third field on.
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      const seconds = fields.slice(11, 15).reduce((total, ticks) => total + ticks / 100, 0);
      return { pid, parent: fields[1], command, seconds, megabytes: (/VmRSS:\s+(\d+)/u.exec(status)?.[1] ?? 0) / 1024 };
    } catch {
      // The process has just ended.
      return [];
    }
  });
  const nodes = all.filter(({ command }) => command.startsWith(`${process.env.PLENARY_BIN}\0`));
  return { nodes, children: all.filter(({ parent }) => nodes.some(({ pid }) => pid === parent)) };
}

/** Waits until a watch page plays. Returns the video's source, which changes whenever the page loads the playlist anew. */
export async function plays(page, previousSource = '') {
  await eventually('the stream plays', page, (previous) => {
    const { currentSrc, played, readyState } = document.querySelector('video') ?? {};
    return readyState > 2 && currentSrc !== previous && played.length > 0 && played.end(played.length - 1) - played.start(0) > 0.5;
  }, previousSource);
  return page.evaluate(() => document.querySelector('video').currentSrc);
}
