// The README's commands for servers, on machines behind 1:1 NAT.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, test } from 'node:test';

import { join, receivesMedia, until, visit } from './lib/browser.mjs';
import { addNetwork, startInternet } from './lib/cloud.mjs';
import { camera } from './lib/devices.mjs';
import { longestGap, recordGaps } from './lib/gaps.mjs';
import { interrupt, startCall } from './lib/interruption.mjs';
import { errorLines, folder, runCommand, startProcess } from './lib/process.mjs';
import { reportDuration } from './lib/times.mjs';

const README = readFileSync(new URL('../../README.md', import.meta.url), 'utf8');
const [INIT, JOIN] = [...README.matchAll(/^plenary (node .*)$/gmu)].map(([, command]) => command);
const SHARED = /--domain (\S+)/u.exec(INIT)[1];
const WARNING = 'clients may not reach this node';
const TIMEOUT = { timeout: 420_000 };

let internet;
before(async () => {
  internet = await startInternet();
});

/** Runs a command in an empty folder of a machine, until the test ends. */
async function startNode(t, machine, command) {
  const home = await folder(machine.address);
  // On a busy machine, the load limits would refuse people.
  const variables = [`PATH=${process.env.PATH}`, 'PLENARY__MEDIA__SOFT_LIMIT=0', 'PLENARY__MEDIA__HARD_LIMIT=0', ...internet.variables];
  const prefix = [...machine.there, 'env', '--ignore-environment', `--chdir=${home}`, ...variables];
  const { found, log, kill } = await startProcess(command.split(' '), home, /^ready .* media=([\d.]+).* node=(\d+)/u, { prefix });
  t.after(() => kill('SIGKILL'));
  const run = async (...words) => (await runCommand(...words, '--data-dir', `${home}/plenary-data`)).trim();
  return { ...machine, media: found[1], id: Number(found[2]), log, run };
}

/** Follows the README on each machine. */
async function startCluster(t, machines) {
  const nodes = [];
  internet.names[SHARED] = [machines[0].address];
  for (const [index, machine] of machines.entries()) {
    const command = index === 0 ? INIT : JOIN.replace('node2', `node${index + 1}`).replace('plenary-join_…', await nodes[0].run('token'));
    const name = /--node-domain (\S+)/u.exec(command)[1];
    internet.names[name] = [machine.address];
    nodes.push({ name, ...(await startNode(t, machine, command)) });
    await until(`${name} serves HTTPS`, () => internet.request(`https://${name}/readyz`).catch(() => undefined));
    internet.names[SHARED] = nodes.map(({ address }) => address);
  }
  for (const node of nodes) await until('all nodes are voters', async () => (await raft(node)).voters.length === nodes.length);
  return nodes;
}

const raft = async (node) => JSON.parse(await node.run('cluster', 'status', '--json')).raft;

/** The warnings and problems of `plenary doctor`, apart from those that depend on the test's machine or on the date. */
async function faults(node) {
  const { findings } = JSON.parse(await node.run('doctor', '--json').catch(({ stdout }) => stdout));
  return findings.filter(({ check, fix }) => fix !== null && !['limits', 'load', 'disk', 'ffmpeg', 'time_zones'].includes(check));
}

async function startMeeting(node) {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${await node.run('token', 'user', '--user', 'host')}` };
  const post = async (path, body) => JSON.parse(await internet.request(`https://${SHARED}${path}`, { method: 'POST', headers }, JSON.stringify(body))).data;
  const { id } = await post('/api/meeting', { meeting_name: 'Cloud', meeting_type: 'instant', guests_allowed: true });
  await post(`/api/meeting/${id}/start`, {});
  return id;
}

/** In the page: the protocol of its media, and the address of the node. */
async function mediaPath() {
  const report = await window.plenary.pc.getStats();
  const pair = report.get([...report.values()].find(({ type }) => type === 'transport')?.selectedCandidatePairId);
  const [local, remote] = [report.get(pair?.localCandidateId), report.get(pair?.remoteCandidateId)];
  return `${local?.relayProtocol ?? remote?.protocol} ${remote?.address}`;
}

/** Waits until all pages use this protocol with the public address of one node, and returns that node. */
function commonNode(pages, nodes, protocol) {
  return until(`the pages use ${protocol} with one node`, async () => {
    const paths = await Promise.all(pages.map((page) => page.evaluate(mediaPath)));
    return nodes.find(({ address }) => paths.every((path) => path === `${protocol} ${address}`));
  });
}

/** In the page: media must use TURN. */
function onlyTurn() {
  window.RTCPeerConnection = class extends window.RTCPeerConnection {
    constructor(configuration) {
      super({ ...configuration, iceTransportPolicy: 'relay' });
    }

    setConfiguration(configuration) {
      super.setConfiguration({ ...configuration, iceTransportPolicy: 'relay' });
    }
  };
}

test('a call uses UDP and continues when its machine goes silent', TIMEOUT, async (t) => {
  const nodes = await startCluster(t, [
    ...(await addNetwork({ '192.0.2.11': '10.0.0.5', '192.0.2.12': '10.0.0.6' }, { hairpinning: true })),
    // Another provider, who uses the same private addresses.
    ...(await addNetwork({ '192.0.2.13': '10.0.0.5' }, { hairpinning: false })),
  ]);
  const browser = await internet.launchChromium();
  t.after(() => browser.close());
  const meeting = await startMeeting(nodes[0]);
  assert.deepEqual(await faults(nodes[0]), []);
  // All pages have a warm standby, which is the default. Three large cameras would overload the machine of the test.
  const setUp = (page) => Promise.all([camera({ width: 320, height: 180, frameRate: 15 })(page), recordGaps(page)]);
  const pages = await startCall(browser, `https://${SHARED}/m/${meeting}`, 3, setUp);
  const lost = await commonNode(pages, nodes, 'udp');
  t.diagnostic(`the room is on node ${lost.id}, and node ${(await raft(lost)).leader} leads`);
  await longestGap(pages);

  await interrupt(pages, lost.cut);

  reportDuration(t, 'the longest gap in audio', await longestGap(pages), 3000);
  const others = nodes.filter((node) => node !== lost);
  const home = await commonNode(pages, others, 'udp');
  const entry = others.find((node) => node !== home);
  const dan = await join(await visit(browser, `https://${entry.name}/m/${meeting}`, { prepare: (page) => page.addInitScript(onlyTurn) }), 'Dan');
  await receivesMedia(dan, 'Dan');
  await commonNode([dan], [home], 'tls');
  for (const { log } of nodes) assert.deepEqual([errorLines(log()), log().includes(WARNING)], [[], false]);
});

test('nodes without names of their own find their address if they can, and warn of what is missing', TIMEOUT, async (t) => {
  const machines = await addNetwork({ '192.0.2.21': '10.0.0.5', '192.0.2.22': '10.0.0.6', '192.0.2.23': '10.0.0.7' }, { hairpinning: true });
  internet.names[SHARED] = ['192.0.2.21'];
  const first = await startNode(t, machines[0], `node --init --domain ${SHARED}`);
  const add = async (machine) => startNode(t, machine, `node --join 10.0.0.5 --token ${await first.run('token')}`);
  internet.names[SHARED].push('192.0.2.22');
  const [second, third] = [await add(machines[1]), await add(machines[2])];

  assert.deepEqual([first.media, second.media, third.media], ['192.0.2.21', '192.0.2.22', '10.0.0.7']);
  const found = await faults(first);
  for (const [node, words] of [[second, 'no DNS name of its own'], [third, 'clients get the private address 10.0.0.7']]) {
    await until(`the log says: ${words}`, () => new RegExp(`WARN.*${WARNING}.*${words}`, 'u').test(node.log()));
    assert.ok(found.some(({ nodes, summary }) => nodes.includes(node.id) && summary.includes(words)), JSON.stringify(found));
  }
});
