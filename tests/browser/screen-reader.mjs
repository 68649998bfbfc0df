// A student attends a lecture with the screen reader Orca. The test presses real keys, and checks what Orca speaks.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { join, signedIn, visit } from './lib/browser.mjs';
import { startOrca } from './lib/orca.mjs';
import { CHORDS, hasFocus, pressShortcut } from './lib/panels.mjs';
import { dropFile, pdfFile } from './lib/pdf.mjs';
import { ask, post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { showsSlide } from './lib/stories.mjs';
import { drag, shows } from './lib/whiteboards.mjs';

const shared = useCluster(1);
let orca;
before(async () => (orca = await startOrca()));
after(async () => orca?.stop());

async function enter(url) {
  const page = await visit(orca.browser, url, { scale: 1, prepare: () => orca.focusWindow().then(() => orca.says('Chromium frame')) });
  await orca.says('Your name', 'Focus mode');
  await orca.type('Bo');
  await orca.press('Return');
  await orca.says('People in the meeting', 'Browse mode');
  return page;
}

async function hearMessages({ request }) {
  // The second one equals the first.
  for (const message of ['Good morning', 'Good morning']) {
    await request('POST', 'chat', { message });
    await orca.says(`Ada (Guest): ${message}`);
  }
}

/** In browse mode, H alone would go to a heading. */
async function useChords({ ada }) {
  for (const [key, words] of [['ctrl+e', 'Your camera is off.'], ['ctrl+d', "You're muted"], ['ctrl+d', "You're unmuted"]]) {
    await orca.press(key);
    await orca.says(words);
  }
  await orca.press('ctrl+shift+1');
  await orca.says('Your hand is raised.');
  await byId(ada, 'hand-badge').waitFor();
  await orca.press('ctrl+shift+3');
  await orca.says(/People.*heading/u);
  await orca.press('ctrl+shift+2');
  await orca.says('entry');
  await orca.press('ctrl+shift+1');
  await orca.says('Your hand is lowered.');
  await orca.press('Escape');
}

/** Votes for the first option of a new poll. `reachBallot` leads towards it. */
async function vote({ request }, question, reachBallot) {
  const { id } = await request('POST', 'polls', { question, options: ['Monday', 'Friday'], results_for: 'hosts', status: 'open' });
  await orca.says(`New poll: ${question}`);
  await reachBallot?.();
  assert.ok((await orca.moveTo('Monday')).includes(`${question} Choose one.`), 'the ballot names its question');
  await orca.press('space');
  await orca.says('selected');
  await orca.moveTo('Vote push button');
  await orca.press('Return');
  assert.doesNotMatch(await orca.says('Your vote is in.'), /article/u);
  assert.deepEqual((await request('GET', `polls/${id}`)).votes.map(({ choices }) => choices), [[0]]);
  await request('PATCH', `polls/${id}`, { status: 'closed' });
  await orca.says(`Poll closed: ${question}`);
}

const voteOnScreen = (lecture) => vote(lecture, 'Which day suits you?');

async function voteInPanel(lecture) {
  await vote(lecture, 'When is the exam?', async () => {
    await orca.press('ctrl+shift+4');
    await orca.says('page tab');
  });
  await orca.press('Escape');
}

async function readSlide({ ada, bo }) {
  await dropFile(ada, pdfFile(2));
  await click(ada, 'present-dropped');
  await showsSlide(ada, 1);
  await orca.says(/1 of 2: Page 1/u);
  await click(ada, 'slide-next');
  await orca.says(/2 of 2: Page 2/u);
  await click(ada, 'draw-on-slide');
  await shows(ada, 'Ada', 0);
  await drag(ada, byId(ada, 'slide'), [0.5, 0.5]);
  await shows(bo, 'Bo', 1);

  const from = orca.spoken.length;
  await orca.moveTo('Lecture', 'h');
  await orca.moveTo('Text of the slide panel. Page 2', 'Down');
  await orca.moveTo('Mute microphone');
  assert.doesNotMatch(orca.spoken.slice(from).join(' '), /canvas/iu);
  await click(ada, 'stop-presenting');
}

async function passWhiteboard({ bo, request }) {
  await request('POST', 'whiteboards', { name: 'Sketch', shown: true });
  await orca.says('Sketch');
  await shows(bo, 'Bo', 0);
  const from = orca.spoken.length;
  await orca.moveTo('Copy link', 'shift+Tab');
  await orca.moveTo('Mute microphone');
  assert.doesNotMatch(orca.spoken.slice(from).join(' '), /canvas/iu);
}

async function readAndType({ ada }) {
  const from = orca.spoken.length;
  await pressShortcut(ada, CHORDS.realTimeText);
  await hasFocus(ada, '[data-testid=real-time-field]');
  for (const line of ['Any questions?', 'Then we go on.']) {
    await ada.keyboard.type(line, { delay: 100 });
    await ada.keyboard.press('Enter');
    await orca.says(`Ada (Guest) typed: ${line}`);
  }
  assert.equal(orca.spoken.slice(from).filter((words) => /Any|Then/u.test(words)).length, 2, 'only finished lines are spoken');
  await orca.press('ctrl+shift+5');
  await orca.says('Type instead of speaking', 'Focus mode');
  await orca.type('no thanks');
  await orca.press('Return');
  await says(ada, 'typed-line', 'Bo (Guest): no thanks');
}

async function takeNotes({ ada }) {
  await pressShortcut(ada, 'n');
  await click(ada, 'notes-editor');
  await ada.keyboard.type('# Optics\n- lenses\nwww.example.org\n\n');
  await orca.moveTo('Meeting controls', 'F6');
  await orca.moveTo('Notes');
  await orca.press('Return');
  await orca.says(/Notes.*heading/u);
  await orca.moveTo('Formatting tool bar');
  await orca.moveTo('Heading 1 toggle button pressed', 'Right');
  await orca.moveTo('Shared notes');
  await orca.moveTo(/• lenses/u, 'Down');
  await orca.moveTo(/www\.example\.org.*link/u, 'Down');
  await orca.moveTo('Optics', 'Up');
  await orca.press('ctrl+End');
  await orca.press('ctrl+b');
  await orca.says('Bold on');
  await orca.type('mirrors');
  await byId(ada, 'notes-editor').locator('strong', { hasText: 'mirrors' }).waitFor();
  await orca.press('Escape');
  await orca.says('Notes');
}

async function hearHost({ request }) {
  await request('POST', 'participants/mute', {});
  await orca.says('The host muted you.');
  await request('POST', 'recordings/start', {});
  assert.equal((await orca.says('Do you agree to be recorded?')).match(/Do you agree/gu).length, 1);
  await orca.moveTo('Meeting controls', 'F6');
}

async function leave() {
  await orca.moveTo('Leave meeting');
  await orca.press('Return');
  await orca.says('You left the meeting');
}

test('a student follows a lecture with Orca', { timeout: 900_000 }, async (t) => {
  const [{ origin }] = shared.cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Physics', meeting_type: 'instant', guests_allowed: true, attendee_permissions: { draw: false } }, token);
  const request = (method, path, body) => ask(method, origin, `/api/meeting/${id}/${path}`, { token, body });
  const ada = await join(await visit(shared.browser, `${origin}/m/${id}`, { devices: false, prepare: signedIn(token) }), 'Ada');
  const bo = await enter(`${origin}/m/${id}`);
  for (const step of [hearMessages, useChords, voteOnScreen, voteInPanel, readSlide, passWhiteboard, readAndType, takeNotes, hearHost, leave]) {
    const from = orca.spoken.length;
    await step({ ada, bo, request });
    t.diagnostic(`${step.name}: ${orca.spoken.slice(from).join(' | ')}`);
  }
  assert.deepEqual(bo.faults, []);
});
