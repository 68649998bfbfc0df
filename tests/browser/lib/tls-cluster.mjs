// Three nodes that serve TLS on port 443, outside the firewall of an office.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';

import { until } from './browser.mjs';
import { DOMAIN, SERVERS } from './office.mjs';
import { errorLines, folder, runCommand, startProcess } from './process.mjs';

/** The names of the nodes, in the order of `SERVERS`. */
export const NODE_DOMAINS = SERVERS.map((_, index) => `node${index + 1}.${DOMAIN}`);

/** Starts the nodes, with these names of their own if any, and a meeting at `url`. */
export async function startTlsCluster(office, names = []) {
  const nodes = await Promise.all(SERVERS.map((address, index) => createNode(office, address, names[index])));
  const [first, ...others] = nodes;
  const stop = async () => {
    await Promise.all(nodes.map((node) => node.kill('SIGKILL')));
    assert.deepEqual(nodes.flatMap(({ log }) => errorLines(log)), []);
  };
  try {
    await first.start('--init');
    for (const node of others) await node.start('--join', `${first.address}:4510`, '--token', /plenary-join_\S+/u.exec(await first.run('token'))[0]);
    for (const node of nodes) await until('all nodes are voters', async () => JSON.parse(await node.run('cluster', 'status', '--json')).raft.voters.length === nodes.length);
    return { nodes, url: await startMeeting(office, first), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function createNode(office, address, name = '') {
  const home = await folder(address);
  const file = join(home, 'plenary.toml');
  await writeFile(file, `data_dir = "${home}/data"
    drain_seconds = 120 # On a busy machine, pages need longer to move than a node waits by default.
    http = { listen = "127.0.0.1:0", warm_standby = true }
    tls = { domain = "${DOMAIN}", node_domain = "${name}", listen = "${address}:443", redirect_listen = "${address}:80", certificate = "${office.certificate}", key = "${office.key}" }
    control.listen = "${address}:4510"
    media_link.listen = "${address}:4511"
    media = { listen = "${address}:4520", workers = 1, placement = "arrival" }
    auth.guest_users = true`);
  const processes = [];
  const node = {
    address,
    name,
    get log() {
      return processes.map(({ log }) => log()).join('');
    },
    /** Starts the node with these options, and waits until it is ready. */
    async start(...options) {
      const started = await startProcess(['node', '--config', file, ...options], home, /^ready .* node=(\d+)/u, { prefix: office.outside });
      processes.push(started);
      node.id = Number(started.found[1]);
    },
    /** Sends a signal, and waits until the process has ended. */
    kill: (signal) => processes.at(-1)?.kill(signal),
    /** Runs a command that talks to this node, and returns its output. */
    run: (...words) => runCommand(...words, '--data-dir', join(home, 'data')),
  };
  return node;
}

async function startMeeting(office, { address }) {
  const ca = await readFile(office.authority);
  const post = async (path, body, token) => {
    const headers = { host: DOMAIN, 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) };
    const [response] = await once(request({ host: address, method: 'POST', path, headers, ca, agent: false }).end(JSON.stringify(body)), 'response');
    const reply = await json(response);
    assert.ok(response.statusCode < 300, JSON.stringify(reply));
    return reply.data;
  };
  const { token } = await post('/api/auth/guest', { name: 'host' });
  const { id } = await post('/api/meeting', { meeting_name: 'Office', meeting_type: 'instant', guests_allowed: true }, token);
  await post(`/api/meeting/${id}/start`, {}, token);
  return `https://${DOMAIN}/m/${id}`;
}
