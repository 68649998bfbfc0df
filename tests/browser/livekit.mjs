// LiveKit's unmodified SDKs and Plenary's page in one meeting on three nodes.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';

import { RoomServiceClient, TrackType } from 'livekit-server-sdk';

import { eventually, join, receivesMedia, visit } from './lib/browser.mjs';
import { crowd } from './lib/crowd.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inBrowser, inNode, inPython, receives, startAll, useLiveKit } from './lib/livekit.mjs';
import { startProxy } from './lib/proxy.mjs';
import { CHECK_LIMITS, reportDuration } from './lib/times.mjs';

const shared = useLiveKit(3);
let firefox;
after(() => firefox?.close());

/** The number of media sessions on a node. */
async function clientsOn(number) {
  const metrics = await (await fetch(`${shared.origins[number - 1]}/metrics`)).text();
  return [...metrics.matchAll(/^plenary_media_sessions\S* (\d+)/gmu)].reduce((sum, [, count]) => sum + Number(count), 0);
}

/** The SDKs' own calls can wait forever. */
const TIMEOUT = { timeout: 400_000 };

const othersOf = (clients, name) => Object.keys(clients).filter((other) => other !== name);
const each = (clients, check) => Promise.all(Object.entries(clients).map(([name, client]) => check(client, name)));
const allReceive = (clients) => each(clients, (client, name) => receives(client, name, othersOf(clients, name)));
const noneIsWrong = (clients) =>
  each(clients, async (client, name) => {
    const wrong = Object.entries(await client.heard()).filter(([, counts]) => counts.wrong > 0);
    assert.deepEqual(wrong, [], `${name} got frames under the wrong participant`);
  });

/** Subscribes the clients to each other's tracks of these types, or unsubscribes them. */
async function setSubscribed(room, clients, types, subscribe) {
  const rooms = new RoomServiceClient(shared.origins[0], shared.key.id, shared.key.secret);
  const people = (await rooms.listParticipants(room)).filter(({ name }) => name in clients);
  for (const one of people) {
    const tracks = people.flatMap((other) => (other === one ? [] : other.tracks)).filter(({ type }) => types.includes(type));
    await rooms.updateSubscriptions(room, one.identity, tracks.map(({ sid }) => sid), subscribe);
  }
}

test("five of LiveKit's clients and Plenary's page receive each other, while publishers come and go", TIMEOUT, async (t) => {
  const { site, origins } = shared;
  firefox = await launchFirefox();
  const { url } = shared.cluster.nodes[0];
  const room = /meeting_\w+/u.exec(url)[0];
  const clients = await startAll(t, shared.key, room, {
    red: (token) => inBrowser(shared.browser, site, origins[0], token),
    blue: (token) => inBrowser(firefox, site, origins[1], token),
    yellow: (token) => inNode(origins[2], token),
    magenta: (token) => inPython(origins[0], token, 1),
    cyan: (token) => inPython(origins[1], token, 2),
  });
  await allReceive(clients);

  // Decoding forty streams leaves no CPU time for a sixth participant on two cores.
  await setSubscribed(room, clients, [TrackType.AUDIO, TrackType.VIDEO], false);
  // Chromium's fake camera is green.
  const page = await join(await visit(shared.browser, shared.cluster.nodes[2].url), 'green');
  await each(clients, (client, name) => receives(client, name, ['green'], ['frames', 'loud']));
  await eventually("Plenary's page plays all five videos", page, (names) => {
    const plays = ({ slotMid }) => document.querySelector(`video[data-slot-mid="${slotMid}"]`)?.videoWidth > 0;
    return names.every((name) => window.plenary.debug().tiles.some((tile) => tile.name === name && plays(tile)));
  }, Object.keys(clients));
  await receivesMedia(page, 'green');
  await page.context().close();

  await setSubscribed(room, clients, [TrackType.VIDEO], true);
  for (const visitor of ['white', 'grey']) {
    const visit = await crowd(room, { [visitor]: origins[1] });
    t.after(visit.close);
    await each(clients, (client, name) => receives(client, name, [visitor], ['frames']));
    await Promise.all([visit.close(), each(clients, (client) => client.republish())]);
  }
  await setSubscribed(room, clients, [TrackType.AUDIO], true);
  await allReceive(clients);
  await noneIsWrong(clients);
});

test('Chromium and Firefox receive each other again after a reload', TIMEOUT, async (t) => {
  const { site, origins } = shared;
  firefox ??= await launchFirefox();
  const clients = await startAll(t, shared.key, 'reload', {
    red: (token) => inBrowser(shared.browser, site, origins[0], token),
    blue: (token) => inBrowser(firefox, site, origins[1], token),
  });
  for (const client of Object.values(clients)) {
    await client.reload();
    await allReceive(clients);
  }
  await noneIsWrong(clients);
});

test('clients behind a proxy resume, and are back with their tracks after the loss of a node and after a drain', TIMEOUT, async (t) => {
  const { site, origins } = shared;
  const proxy = await startProxy(origins);
  t.after(proxy.stop);
  // The proxy takes the nodes in turn, so each node has a client.
  const clients = await startAll(t, shared.key, 'failover', {
    red: (token) => inBrowser(shared.browser, site, proxy.origin, token),
    yellow: (token) => inNode(proxy.origin, token),
    cyan: (token) => inPython(proxy.origin, token, 2),
  });
  await allReceive(clients);

  const rooms = new RoomServiceClient(origins[0], shared.key.id, shared.key.secret);
  const sids = async () => (await rooms.listParticipants('failover')).map(({ sid }) => sid).sort();
  const before = await sids();
  // A request makes the proxy take other nodes than before.
  await fetch(`${proxy.origin}/readyz`);
  proxy.cut();
  await each(clients, (client) => client.reconnected());
  await each(clients, (client) => client.republish());
  await allReceive(clients);
  assert.deepEqual(await sids(), before, 'the sessions continue');

  // Only the loss of a node that had a client counts.
  const gaps = [];
  for (let number = 1; gaps.length < (CHECK_LIMITS ? 20 : 1); number = (number % 3) + 1) {
    if ((await clientsOn(number)) === 0) continue;
    await shared.cluster.kill(number);
    // The script takes longer to start than to return once the process is gone.
    const from = performance.now();
    await allReceive(clients);
    gaps.push(Math.round(performance.now() - from));
    await shared.cluster.start(number);
    await shared.cluster.untilReady(number);
  }
  gaps.sort((one, other) => one - other);
  reportDuration(t, `p95 of the gaps until everyone receives everyone again (${gaps})`, gaps[Math.ceil(gaps.length * 0.95) - 1], 5000);

  const [occupied, earlier] = [(await clientsOn(2)) > 0 ? 2 : (await clientsOn(3)) > 0 ? 3 : 1, await sids()];
  // The command returns when the node is empty.
  await shared.cluster.drain(occupied);
  await allReceive(clients);
  assert.notDeepEqual(await sids(), earlier);
  await noneIsWrong(clients);
});
