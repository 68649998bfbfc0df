// A node fails that only forwards signalling: all kinds of clients keep their media, and stay on the node of their meeting.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { RoomServiceClient } from 'livekit-server-sdk';

import { join, moves, receivesMedia, until, visit } from './lib/browser.mjs';
import { longestGap, recordGaps } from './lib/gaps.mjs';
import { prepare } from './lib/interruption.mjs';
import { inBrowser, receives, useLiveKit } from './lib/livekit.mjs';
import { startProxy } from './lib/proxy.mjs';
import { reportDuration } from './lib/times.mjs';
import { connectStandardClient, received } from './lib/whip.mjs';

const shared = useLiveKit(3, ['--set', 'media.placement=room']);

async function enter(url, name) {
  const setUp = (page) => recordGaps(page).then(() => prepare(false)(page));
  return join(await visit(shared.browser, url, { prepare: setUp }), name);
}

/** Ada joins directly. The proxy leads to another node than hers, and after `fail` to the third one. */
async function startMeeting(t, signal) {
  const { browser, cluster, origins } = shared;
  const ada = await enter(cluster.nodes[0].url, 'Ada');
  const node = await ada.evaluate(() => window.watched.node);
  const home = (await Promise.all([1, 2, 3].map(cluster.id))).indexOf(node);
  const [entry, third] = [1, 2].map((step) => cluster.nodes[(home + step) % 3]);
  const targets = [entry.origin];
  const proxy = await startProxy(targets);
  t.after(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
    proxy.stop();
    await (signal === 'STOP' ? cluster.kill(entry.number, 'CONT') : cluster.start(entry.number));
    await cluster.untilReady(entry.number);
  });
  const fail = () => {
    targets[0] = third.origin;
    return cluster.kill(entry.number, signal);
  };
  return { ada, node, fail, home: origins[home], url: entry.url.replace(entry.origin, proxy.origin) };
}

for (const signal of ['KILL', 'STOP']) {
  test(`a page reconnects to its own node after SIG${signal} of its entry node`, { timeout: 300_000 }, async (t) => {
    const { ada, node, fail, url } = await startMeeting(t, signal);
    const bob = await enter(url, 'Bob');
    const bothReceive = () => Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
    await bothReceive();
    assert.ok(await bob.evaluate(() => window.watched.isForwarded));
    await longestGap([ada, bob]);
    await moves(bob, 'Bob', fail);
    await bothReceive();
    assert.equal(await bob.evaluate(() => window.watched.node), node);
    reportDuration(t, 'the longest audio gap', await longestGap([ada, bob]), 150);
  });
}

for (const signal of ['KILL', 'STOP']) {
  test(`WHIP, WHEP and LiveKit clients keep their sessions after SIG${signal} of their entry node`, { timeout: 300_000 }, async (t) => {
    const { browser, key, site } = shared;
    const { fail, home, url } = await startMeeting(t, signal);
    const room = url.split('/').at(-1);
    const publisher = await connectStandardClient(browser, url, 'whip', { sender: true });
    const viewer = await connectStandardClient(browser, url, 'whep', { sender: false });
    const red = await inBrowser(browser, site, new URL(url).origin, await key.token('red', room));
    const allReceive = async () => {
      const { frames } = await received(viewer.page);
      await receives(red, 'red', ['Ada', 'whip'], ['frames']);
      await until('the WHEP client receives video', async () => (await received(viewer.page)).frames > frames + 10);
    };
    const sid = async () => (await new RoomServiceClient(home, key.id, key.secret).getParticipant(room, 'id-red')).sid;
    await allReceive();
    const before = await sid();
    await fail();
    await red.reconnected();
    await allReceive();
    assert.equal(await sid(), before);
    assert.equal((await fetch(new URL(publisher.location, url), { method: 'DELETE' })).status, 200);
  });
}
