// A recording with a page on each of three nodes: who agrees and who declines, a pause, the end of the recording node, captions, and the
// player.
import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join as joinPath } from 'node:path';
import { test } from 'node:test';

import { eventually, hasShown, join, leave, moves, newPage, receivesMedia, signedIn, until, visit } from './lib/browser.mjs';
import { hasFocus, openPanel, pressShortcut, tabTo } from './lib/panels.mjs';
import { post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { reportDuration } from './lib/times.mjs';

/** From the click that ends the recording until somebody sees it play. */
const PLAYS_WITHIN_MS = 5_000;

const shared = useCluster(3);

/** The numbers of the nodes that have begun to record, one for each time. */
async function recorders() {
  const logs = await Promise.all(shared.cluster.nodes.map(({ number }) => shared.cluster.log(number)));
  return logs.flatMap((log, index) => log.split('\n').filter((line) => line.includes('this node records a meeting')).map(() => shared.cluster.nodes[index].number));
}

/** The contents of all stored objects, whichever node has them. */
async function objects() {
  const folders = shared.cluster.nodes.map(({ number }) => joinPath(shared.cluster.data(number), 'objects'));
  const lists = await Promise.all(folders.map((folder) => readdir(folder, { recursive: true, withFileTypes: true })));
  const files = lists.flat().filter((entry) => entry.isFile());
  // Some are deleted meanwhile.
  return Promise.all(files.map((entry) => readFile(joinPath(entry.parentPath, entry.name)).catch(() => Buffer.alloc(0))));
}

/** Whether a part of a recording has media of a participant: the index at its end names them, as numbers in little-endian order. */
const hasMediaOf = (contents, participant) => {
  const id = Buffer.from(participant.split('_')[1], 'hex').reverse();
  return contents.some((content) => content.includes(id));
};

const participantOf = (page) => page.evaluate(() => window.plenary.debug().participant);
const isRecorded = (page, state) => page.locator(`[data-testid=recording-indicator][data-state=${state}]`).waitFor();

/** Does something in the dialog about the recording. */
async function control(page, testid) {
  await pressShortcut(page, 'o');
  await page.getByTestId(testid).click();
}

test('who agrees is recorded, whatever happens to the nodes, and can play it at once', { timeout: 400_000 }, async (t) => {
  const { cluster, browser } = shared;
  const { nodes } = cluster;
  const { token } = await post(nodes[0].origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(nodes[0].origin, '/api/meeting', { meeting_name: 'Review', meeting_type: 'instant', guests_allowed: true }, token);
  const visitNode = (index, prepare) => visit(browser, `${nodes[index].origin}/m/${id}`, { prepare });
  const ada = await join(await visitNode(0, signedIn(token)), 'Ada');
  const bob = await join(await visitNode(1), 'Bob');

  await pressShortcut(ada, 'o');
  await hasFocus(ada, 'dialog h2');
  await tabTo(ada, '[data-testid=start-recording]');
  await ada.keyboard.press('Enter');
  await hasFocus(ada, 'main');
  await Promise.all([isRecorded(ada, 'active'), isRecorded(bob, 'active')]);
  assert.equal(await ada.getByTestId('consent-question').count(), 0, 'who starts it has agreed');
  await bob.getByTestId('consent-agree').click();
  await hasShown(bob, 'notices', "You're being recorded.");

  // Cleo learns it before she joins, and is not asked again, unless a host wants that.
  const cleo = await visitNode(2);
  await cleo.getByTestId('recording-notice').getByText('This meeting is being recorded.').waitFor();
  await cleo.getByTestId('prejoin-decline').check();
  await join(cleo, 'Cleo');
  await cleo.getByTestId('recording-indicator').getByText('without you').waitFor();
  await pressShortcut(ada, 'o');
  await ada.getByTestId('answers-agreed').getByText('Bob').waitFor();
  await ada.getByTestId('answers-declined').getByText('Cleo').waitFor();
  assert.equal(await cleo.getByTestId('consent-question').count(), 0);
  await ada.getByTestId('ask-again').click();
  await cleo.getByTestId('consent-decline').click();
  await ada.getByTestId('close-recording').click();

  // Somebody types what Bob says.
  await receivesMedia(cleo, 'Cleo');
  await openPanel(ada, 'captions');
  await ada.getByTestId('caption-speaker').selectOption({ label: 'Bob (Guest)' });
  await ada.getByTestId('caption-field').fill('The budget is approved.');
  await ada.keyboard.press('Enter');
  await hasShown(cleo, 'notices', 'Captions are available.');
  await pressShortcut(cleo, 'l');
  await openPanel(cleo, 'captions');
  await cleo.getByTestId('line').getByText('The budget is approved.').waitFor();
  const space = await cleo.getByTestId('line').evaluate((line) => {
    // The widest time of day.
    const time = Object.assign(line.querySelector('time').firstChild, { data: '10:00\u202fAM' });
    const range = document.createRange();
    range.selectNode(time);
    return line.querySelector('p').getBoundingClientRect().left - range.getBoundingClientRect().right;
  });
  assert.ok(space >= 8, `${space} px between the time and the text`);
  await ada.getByTestId('caption-field').fill('Next week we plan.');
  await ada.keyboard.press('Enter');
  await cleo.getByTestId('caption-lines').getByText('Next week we plan.').waitFor();

  const [first] = await recorders();
  await until('a part is stored', async () => hasMediaOf(await objects(), await participantOf(bob)));
  await control(ada, 'pause-recording');
  await Promise.all([ada, bob, cleo].map((page) => isRecorded(page, 'paused')));
  await control(ada, 'resume-recording');
  await Promise.all([ada, bob, cleo].map((page) => isRecorded(page, 'active')));

  // The node that records is killed. Another one continues.
  const pages = [ada, bob, cleo];
  const victim = nodes.findIndex(({ number }) => number === first);
  await moves(pages[victim], `the page on node ${first}`, () => cluster.kill(first));
  const survivor = nodes.find(({ number }) => number !== first);
  await cluster.untilElected(survivor.number);
  const before = (await objects()).length;
  await until('another node records', async () => (await recorders()).some((number) => number !== first));
  await until('and stores parts', async () => (await objects()).length > before);
  await Promise.all(pages.map((page) => isRecorded(page, 'active')));

  const player = await newPage(browser, { viewport: { width: 1280, height: 720 } });
  await signedIn(token)(player);
  await player.goto(`${survivor.origin}/m/${id}/recordings`);
  await player.locator('[data-testid=recording][data-status=active]').click();
  await player.getByTestId('not-ready').waitFor();
  await control(ada, 'stop-recording');
  const stopped = performance.now();
  await player.getByTestId('play').click();
  await eventually('the recording plays', player, () => {
    const video = document.querySelector('[data-testid=player] video.shown');
    return document.querySelector('[data-testid=player]').dataset.playing === 'true' && video?.videoWidth > 0 && video.currentTime > 0;
  });
  reportDuration(t, 'from the end of a recording until it plays', performance.now() - stopped, PLAYS_WITHIN_MS);
  await Promise.all(pages.map((page) => page.getByTestId('recording-indicator').waitFor({ state: 'detached' })));
  await eventually('sound and picture go on together', player, () => {
    const [video, sound] = ['video.shown', 'audio'].map((tag) => document.querySelector(`[data-testid=player] ${tag}`));
    return video?.currentTime > 2 && sound.currentTime > 2 && !sound.paused;
  });

  // Nothing of Cleo is in the recording, or on a disk.
  const [, recording] = /recordings\/(\w+)$/u.exec(player.url());
  const details = await fetch(`${survivor.origin}/api/meeting/${id}/recordings/${recording}`, { headers: { authorization: `Bearer ${token}` } }).then((response) => response.json());
  const names = new Set(details.data.tracks.map(({ participant_name: name }) => name));
  assert.deepEqual([...names].sort(), ['Ada', 'Bob']);
  assert.ok(details.data.gaps.length >= 1, 'the pause is marked');
  const stored = await objects();
  const [bobs, cleos] = await Promise.all([bob, cleo].map(participantOf));
  assert.deepEqual([hasMediaOf(stored, bobs), hasMediaOf(stored, cleos)], [true, false]);

  // The transcript leads to the place in the recording.
  await player.getByTestId('line').getByText('The budget is approved.').waitFor();
  await player.getByTestId('search').fill('PLAN');
  await eventually('one line is found', player, () => document.querySelectorAll('[data-testid=match]').length === 1);
  const at = details.data.files.some(({ name }) => name === 'transcript.json');
  assert.ok(at, 'the transcript can be downloaded');
  await player.getByTestId('match').click();
  await pressShortcut(player, 'c');
  await player.getByTestId('caption-lines').getByText('Next week we plan.').waitFor();

  // Who was there needs no account to play it. The page of the killed node can't load others.
  const guest = victim === 1 ? cleo : bob;
  await leave(guest);
  await guest.getByTestId('recordings').click();
  await guest.locator('[data-testid=recording][data-status=ready]').click();
  await guest.getByTestId('play').click();
  await eventually('a guest can play it', guest, () => document.querySelector('[data-testid=player]').dataset.playing === 'true');
  assert.equal(await guest.getByTestId('retention').count(), 0, 'only hosts decide how long it is kept');
  assert.equal(await guest.getByTestId('erase-me').count(), guest === bob ? 1 : 0, 'only who is in it can remove themselves');

  await player.getByTestId('retention').locator('summary').click();
  await player.getByTestId('delete-recording').click();
  await player.getByTestId('delete-recording-now').click();
  await player.waitForURL(/recordings$/u);
  await player.getByText('No recordings are available').waitFor();
  assert.deepEqual([...pages, player].flatMap(({ faults }) => faults), []);
  await Promise.all([...pages, player].map((page) => page.context().close()));
});
