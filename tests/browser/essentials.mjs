// One call in Chromium on three nodes: media, chat, a poll, a recording, the loss of the leader, and a LiveKit client.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, hasShown, newPage, receivesMedia, receivesVideos, signedIn, until } from './lib/browser.mjs';
import { camera } from './lib/devices.mjs';
import { interrupt, startCall } from './lib/interruption.mjs';
import { createKey, inBrowser, receives, servePage } from './lib/livekit.mjs';
import { openPanel, pressShortcut, say, showsMessages, startPoll, vote } from './lib/panels.mjs';
import { ask, post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';

const NAMES = ['Ada', 'Bob', 'Cleo'];

// The composite would be created beside the next story.
const shared = useCluster(NAMES.length, ['--set', 'recording.compose=false']);
const tinyCamera = camera({ width: 160, height: 90 });

/** The node that serves a page now, or with `firstNode`, the one that it joined. Pages leave a node that stalls. */
async function nodeOf(page, which = 'node') {
  const { nodes, id } = shared.cluster;
  const ids = await Promise.all(nodes.map(({ number }) => id(number)));
  return nodes[ids.indexOf(await page.evaluate((which) => window.watched[which], which))];
}

const playsVideosOf = (page, names) =>
  eventually(`the tiles of ${names.join(' and ')} have videos`, page, (names) => {
    const plays = ({ slotMid }) => document.querySelector(`video[data-slot-mid="${slotMid}"]`)?.videoWidth > 0;
    return names.every((name) => window.plenary.debug().tiles.some((tile) => tile.label === name && plays(tile)));
  }, names);

async function seesAndHearsOthers(page, index) {
  await receivesVideos(page, NAMES[index], 2);
  await playsVideosOf(page, NAMES.toSpliced(index, 1));
  await eventually(`${NAMES[index]} plays new audio of both others`, page, (since) => {
    const sources = window.plenary.pc.getReceivers().filter(({ track }) => track.kind === 'audio').flatMap((receiver) => receiver.getContributingSources());
    return new Set(sources.filter(({ timestamp }) => timestamp > since).map(({ source }) => source)).size === 2;
  }, Date.now());
}

test('three people on three nodes see and hear each other', { timeout: 600_000 }, async (t) => {
  const { cluster, browser } = shared;
  const [{ origin }] = cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Planning', meeting_type: 'instant', guests_allowed: true }, token);
  const asHost = (method, path) => ask(method, origin, `/api/meeting/${id}/${path}`, { token });
  const recording = async () => (await asHost('GET', 'recordings')).recordings[0];
  const urls = cluster.nodes.map((node) => `${node.origin}/m/${id}`);
  const pages = await startCall(browser, urls, 0, (page, name) => Promise.all([tinyCamera(page), name === 'Ada' && signedIn(token)(page)]));
  const [ada, bob, cleo] = pages;
  assert.deepEqual(await Promise.all(pages.map((page) => nodeOf(page, 'firstNode'))), cluster.nodes);
  await Promise.all(pages.map(seesAndHearsOthers));

  await t.test('a chat message reaches everyone', async () => {
    await Promise.all(pages.map((page) => openPanel(page, 'chat')));
    await say(bob, 'Hello');
    await Promise.all(pages.map((page, index) => showsMessages(page, NAMES[index], ['Hello'])));
  });

  await t.test('the host starts a poll, and sees the votes', async () => {
    await openPanel(ada, 'activities');
    await startPoll(ada, { question: 'Which day?', options: ['Monday', 'Friday'] });
    await Promise.all([bob, cleo].map((page) => vote(page, 'Which day?', 'Friday')));
    await ada.getByTestId('voters').getByText('2 people voted').waitFor();
    assert.deepEqual(await ada.getByTestId('result').allTextContents(), ['0 votes, 0%', '2 votes, 100%']);
  });

  await t.test('a recording has those who agreed', async () => {
    await pressShortcut(ada, 'o');
    await ada.getByTestId('start-recording').click();
    await Promise.all([bob.getByTestId('consent-agree').click(), cleo.getByTestId('consent-decline').click()]);
    await hasShown(bob, 'notices', "You're being recorded.");
    const { id: recorded, duration_seconds: before } = await recording();
    await until('three more seconds are recorded', async () => (await recording()).duration_seconds >= before + 3);
    await asHost('POST', 'recordings/stop');
    await until('the recording is ready', async () => (await recording()).status === 'ready');
    const { tracks } = await asHost('GET', `recordings/${recorded}`);
    assert.deepEqual(new Set(tracks.map(({ participant_name: name }) => name)), new Set(['Ada', 'Bob']));
  });

  await t.test('the call and the chat continue when the leader is killed while it serves a page', async () => {
    const { number } = await nodeOf(ada);
    await cluster.lead(number);
    await interrupt(pages, () => cluster.kill(number));
    await Promise.all(pages.map(seesAndHearsOthers));
    await Promise.all([ada, bob].map((page) => openPanel(page, 'chat')));
    await say(ada, 'Still here');
    await showsMessages(bob, 'Bob', ['Hello', 'Still here']);
    await cluster.start(number);
    await cluster.untilReady(number);
  });

  // On a busy machine, new pages load many times slower beside three that have media.
  await Promise.all([ada, cleo].map((page) => page.context().close()));

  await t.test("LiveKit's client meets Plenary's page on the same node", async (t) => {
    const [key, site] = await Promise.all([createKey(cluster), servePage('page.mjs')]);
    t.after(site.stop);
    const red = await inBrowser(browser, site, (await nodeOf(bob)).origin, await key.token('red', id));
    t.after(red.close);
    await receives(red, 'red', ['Bob'], ['frames', 'loud']);
    await playsVideosOf(bob, ['red']);
    await receivesMedia(bob, 'Bob', 2);
  });
  await bob.context().close();

  await t.test('the recording plays', async (t) => {
    const player = await newPage(browser, { deviceScaleFactor: 0.5 });
    t.after(() => player.context().close());
    await signedIn(token)(player);
    await player.goto(`${urls[2]}/recordings/${(await recording()).id}`);
    await player.getByTestId('play').click();
    await eventually('the player has decoded video and audio', player, () => {
      const media = [...document.querySelectorAll('[data-testid=player] :is(video, audio)')].filter(({ currentTime }) => currentTime > 0);
      return media.some(({ videoWidth }) => videoWidth > 0) && media.some(({ webkitAudioDecodedByteCount: bytes }) => bytes > 0);
    });
    assert.deepEqual(player.faults, []);
  });

  assert.deepEqual(pages.flatMap(({ faults }) => faults), []);
});
