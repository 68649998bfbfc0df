// Chromium and Firefox behind a firewall that passes only TLS on TCP port 443. Their call survives the drain, the stop
// and the failure of its node, both with one name for all nodes and with a name for each.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { cuttable, decoded, energy, eventually, join, moves, until, visit } from './lib/browser.mjs';
import { DOMAIN, SERVERS, startOffice } from './lib/office.mjs';
import { NODE_DOMAINS, startTlsCluster } from './lib/tls-cluster.mjs';

const NAMES = ['Ada', 'Fox'];
const TIMEOUT = { timeout: 420_000 };

let office;
let browsers = [];
before(async () => {
  office = await startOffice({ [DOMAIN]: SERVERS, ...Object.fromEntries(NODE_DOMAINS.map((name, index) => [name, [SERVERS[index]]])) });
  browsers = await Promise.all([office.launchChromium(), office.launchFirefox()]);
});
after(async () => {
  await Promise.all(browsers.map((browser) => browser.close()));
  await office?.stop();
});

/** In the page: `window.session` describes the current session, and `window.connected()` counts the media connections. */
function watchSessions() {
  const connections = [];
  window.connected = () => connections.filter(({ connectionState }) => connectionState === 'connected').length;
  window.RTCPeerConnection = class extends window.RTCPeerConnection {
    constructor(...args) {
      super(...args);
      connections.push(this);
    }
  };
  window.WebSocket = class extends window.WebSocket {
    /** Whether media was offered before the join. */
    #isPrepared;

    constructor(url) {
      super(url);
      this.addEventListener('message', ({ data }) => {
        const { type, session: id, node, participant } = JSON.parse(data);
        if (type === 'joined') window.session = { id, node, participant, url, isPrepared: this.#isPrepared };
      });
    }

    send(text) {
      const { type } = JSON.parse(text);
      if (type === 'offer' || type === 'join') this.#isPrepared ??= type === 'offer';
      super.send(text);
    }
  };
}

/**
 * In the page: new connections get their answer only once they have a TCP candidate. Chromium gathers that one 50 ms after it has begun with the
 * relay, and stops gathering as soon as any path works. Without a network's delay, the relay can be faster.
 */
function answerAfterTcpCandidate() {
  window.RTCPeerConnection = class extends window.RTCPeerConnection {
    #hasTcp = new Promise((resolve) => this.addEventListener('icecandidate', ({ candidate }) => / tcp /iu.test(candidate?.candidate) && resolve()));

    async setRemoteDescription(description) {
      await this.#hasTcp;
      return super.setRemoteDescription(description);
    }
  };
}

/** In the page: the session, the path of its media and what it has received. Undefined while the page is between two connections. */
async function observe() {
  const { pc } = window.plenary;
  // Firefox has no statistics of a closed connection.
  const report = await pc?.getStats().catch(() => undefined);
  if (report === undefined || pc !== window.plenary.pc) return undefined;
  const entries = [...report.values()];
  // Firefox marks the pair instead of naming it in the transport.
  const pair = report.get(entries.find(({ type }) => type === 'transport')?.selectedCandidatePairId) ?? entries.find(({ selected }) => selected);
  const [local, remote] = [report.get(pair?.localCandidateId), report.get(pair?.remoteCandidateId)];
  return {
    session: window.session.id,
    paths: { relay: local?.relayProtocol === 'tls', tcp: remote?.protocol === 'tcp' && remote.port === 443 },
    received: entries.filter(({ type }) => type === 'inbound-rtp').map(({ kind, framesDecoded, totalAudioEnergy }) => ({ kind, framesDecoded, totalAudioEnergy })),
  };
}

/**
 * Waits for video and sound over this path: `relay` or `tcp`. A page also moves when the node that relays its connection fails, even if
 * its session is on another node. The statistics begin anew then.
 */
async function receivesMedia(page, who, path) {
  let first;
  await until(`${who} sees and hears the other over ${path}`, async () => {
    const now = await page.evaluate(observe);
    if (now === undefined) return false;
    if (first?.session !== now.session) first = now;
    return now.paths[path] && decoded(now.received) >= decoded(first.received) + 10 && energy(now.received) >= energy(first.received) + 1e-4;
  });
}

/** Starts a cluster, and a call between the two browsers. */
async function startCall(t, names) {
  const cluster = await startTlsCluster(office, names);
  const pages = [];
  t.after(async () => {
    await Promise.all(pages.map((page) => page.context().close()));
    await cluster.stop();
  });
  const prepare = (page) => Promise.all([cuttable(page), page.addInitScript(watchSessions)]);
  await Promise.all(browsers.map(async (browser, index) => (pages[index] = await join(await visit(browser, cluster.url, { prepare }), NAMES[index]))));
  const sessions = () => Promise.all(pages.map((page) => page.evaluate(() => window.session)));
  const seeAndHear = async (path = 'relay') => {
    await Promise.all(pages.map((page, index) => receivesMedia(page, NAMES[index], path)));
    // Firefox reports each failed connection as an error of the page.
    assert.deepEqual(pages.flatMap(({ faults }) => faults).filter((fault) => !/wss:|ICE failed/u.test(fault)), []);
  };
  await seeAndHear();
  const participants = (await sessions()).map(({ participant }) => participant);
  /** Runs `action`, waits until the `affected` pages have new connections and both have media, and returns the sessions. */
  const continuesAfter = async (action, affected = pages, path = undefined) => {
    const from = performance.now();
    await allMove(affected, action);
    const ms = Math.round(performance.now() - from);
    await seeAndHear(path);
    const now = await sessions();
    t.diagnostic(`${affected.length} moved in ${ms} ms; now at the nodes ${now.map(({ node }) => node).join(' and ')}`);
    assert.deepEqual(now.map(({ participant }) => participant), participants);
    return now;
  };
  /** Does this to the node of each page, once if they have the same one. `between` restores the cluster for a second time. */
  const continuesWithoutNode = async (action, between) => {
    let last;
    for (let remaining = pages; remaining.length > 0; ) {
      if (last !== undefined) await between(last);
      const now = await sessions();
      const nodeOf = (page) => cluster.nodes.find(({ id }) => id === now[pages.indexOf(page)].node);
      const node = nodeOf(remaining[0]);
      const affected = pages.filter((page) => nodeOf(page) === node);
      await continuesAfter(() => action(node), affected);
      [remaining, last] = [remaining.filter((page) => !affected.includes(page)), node];
    }
    return last;
  };
  return { nodes: cluster.nodes, pages, sessions, continuesAfter, continuesWithoutNode };
}

/** Like `moves`, for several pages. */
function allMove([page, ...others], action) {
  return page === undefined ? action() : moves(page, 'the page', () => allMove(others, action));
}

const crash = (node) => node.kill('SIGKILL');
const restart = (node) => node.start();

test('with one name, calls continue when their node is drained, stopped and killed', TIMEOUT, async (t) => {
  // At first, the name always leads to the same node. Browsers may try another address if that node is slow.
  await office.pass('tls', SERVERS.slice(1));
  const { nodes, continuesAfter, continuesWithoutNode } = await startCall(t);
  const [first] = nodes;
  for (const { node, url, isPrepared } of await continuesAfter(() => first.run('node', 'drain'))) {
    assert.notEqual(node, first.id);
    assert.deepEqual([url, isPrepared], [`wss://${DOMAIN}/node/${node}/ws`, true]);
  }
  await office.pass('tls');
  for (const { url, isPrepared } of await continuesAfter(() => first.kill('SIGTERM'))) {
    assert.deepEqual([url, isPrepared], [`wss://${DOMAIN}/ws`, true]);
  }
  assert.match(first.log, /stopping this node now remaining=0/u);
  await restart(first);
  await continuesWithoutNode(crash, restart);
});

test('with a name for each node, calls continue on their standbys, and use ICE-TCP where that passes', TIMEOUT, async (t) => {
  await office.pass('tls');
  const { nodes, pages, sessions, continuesAfter, continuesWithoutNode } = await startCall(t, NODE_DOMAINS);
  const usesOwnName = ({ node, url }) => assert.equal(url, `wss://${nodes.find(({ id }) => id === node).name}/ws`);
  for (const page of pages) await eventually('a standby has media', page, () => window.connected() === 2);
  const killed = await continuesWithoutNode(crash, restart);
  (await sessions()).forEach(usesOwnName);

  await restart(killed);
  await continuesWithoutNode((node) => node.run('node', 'drain'), (node) => node.run('node', 'undrain'));
  (await sessions()).forEach(usesOwnName);

  await office.pass('anything');
  await pages[0].evaluate(answerAfterTcpCandidate);
  await continuesAfter(() => Promise.all(pages.map((page) => page.evaluate(() => window.cut()))), pages, 'tcp');
});
