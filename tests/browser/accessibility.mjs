// Every view of a meeting passes axe-core in both themes, and a whole meeting works by keyboard. class.mjs inspects the portal.
//
//     SCREENSHOTS=FOLDER tests/browser/run accessibility.mjs      also stores a screenshot of each view, to be looked at
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { endMeeting, eventually, join, newPage, signedIn, visit } from './lib/browser.mjs';
import { crowd } from './lib/crowd.mjs';
import { drawnScreen } from './lib/devices.mjs';
import { inspect } from './lib/inspect.mjs';
import { ask as askHosts, chooseFromMore, CHORDS, closePanel, hasFocus, knock, openPanel, personRow, pressShortcut, say, showsMessages, startPoll, tabTo, vote } from './lib/panels.mjs';
import { scaleFor } from './lib/pictures.mjs';
import { ask, post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';

const POLL = { question: 'Which day?', options: ['Monday', 'Friday'] };

const shared = useCluster(1);

/** Creates a meeting, and opens its preview for Ada, the host. */
async function openAsHost() {
  const [{ origin }] = shared.cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Planning', meeting_type: 'instant', guests_allowed: true }, token);
  const prepare = (page) => Promise.all([signedIn(token)(page), drawnScreen(page)]);
  const url = `${origin}/m/${id}`;
  return { id, url, origin, token, ada: await visit(shared.browser, url, { prepare, scale: scaleFor(1) }) };
}

/** Collects the problems of views. `look.atOpened` opens a menu or dialog, inspects it, and closes it. */
function inspector() {
  const problems = [];
  const look = async (page, name) => void problems.push(...(await inspect(page, name)));
  look.atOpened = async (page, name, open) => {
    await open();
    const opened = page.locator('dialog[open], [role=menu]');
    await opened.waitFor();
    await look(page, name);
    await page.keyboard.press('Escape');
    await opened.waitFor({ state: 'detached' });
  };
  return { look, problems };
}

async function lookAtDialogs(ada, look) {
  for (const menu of ['more', 'leave']) await look.atOpened(ada, `menu-${menu}`, () => ada.getByTestId(menu).click());
  for (const item of ['more-view', 'layout', 'invite', 'recording', 'whiteboards', 'statistics', 'shortcuts']) await look.atOpened(ada, item, () => chooseFromMore(ada, item));
  await chooseFromMore(ada, 'devices');
  for (const tab of ['audio', 'video', 'backgrounds', 'appearance']) {
    await ada.getByTestId(`settings-${tab}`).click();
    await look(ada, `settings-${tab}`);
  }
  await ada.keyboard.press('Escape');
}

async function lookAtPanels(ada, bob, look) {
  await Promise.all([ada, bob].map((page) => openPanel(page, 'chat')));
  await say(bob, 'The *agenda* is at https://example.org/agenda');
  await say(ada, 'Thank you');
  await ada.getByTestId('message').nth(1).waitFor();
  await look(ada, 'chat');
  await openPanel(ada, 'activities');
  await ada.getByTestId('new-poll').click();
  await look(ada, 'poll-form');
  await ada.getByRole('button', { name: 'Cancel' }).click();
  await startPoll(ada, POLL);
  await openPanel(bob, 'activities');
  await bob.getByTestId('submit-vote').waitFor();
  await look(bob, 'poll-ballot');
  await vote(bob, POLL.question, 'Monday');
  await look(ada, 'poll-results');
  await askHosts(bob, 'Will there be lunch?');
  await ada.getByTestId('tab-questions').click();
  await ada.getByTestId('question').waitFor();
  await look(ada, 'questions');
  for (const panel of ['host', 'breakouts', 'captions', 'people']) {
    await openPanel(ada, panel);
    await look(ada, panel);
  }
  await look.atOpened(ada, 'person-menu', () => personRow(ada, 'Bob').getByTestId('menu').click());
  await Promise.all([ada, bob].map(closePanel));
}

test('axe-core finds no violation in the views of a meeting', async (t) => {
  const { look, problems } = inspector();
  const { id, url, origin, token, ada } = await openAsHost();
  await look(ada, 'preview');
  await join(ada, 'Ada');
  await ada.getByTestId('alone').waitFor();
  await look(ada, 'alone');
  const others = await crowd(id, { red: origin, green: origin });
  t.after(() => others.close());
  await lookAtDialogs(ada, look);

  await ask('PATCH', origin, `/api/meeting/${id}`, { body: { waiting_room_enabled: true }, token });
  const bob = await visit(shared.browser, url, { devices: false, scale: scaleFor(1) });
  await knock(bob, 'Bob');
  await look(bob, 'waiting');
  await openPanel(ada, 'people');
  await look(ada, 'waiting-room');
  await ada.getByTestId('waiting-room').getByRole('button', { name: /^Admit/u }).first().click();
  await bob.getByTestId('call').waitFor();
  await lookAtPanels(ada, bob, look);

  await pressShortcut(ada, CHORDS.screen);
  await bob.locator('[data-testid=tile][data-source=screen]').waitFor();
  await look(ada, 'sharing');
  await look(bob, 'shared-screen');
  await post(origin, `/api/meeting/${id}/recordings/start`, {}, token);
  others.talk(['red']);
  await ada.getByTestId('left-out').getByText("isn't in the recording").waitFor();
  await look(ada, 'left-out');
  await endMeeting(ada);
  await look(ada, 'ended');
  assert.deepEqual([...problems, ...ada.faults, ...bob.faults], []);
});

test('a page in Arabic runs from right to left, without violations', async () => {
  const { look, problems } = inspector();
  const [{ origin, url }] = shared.cluster.nodes;
  const page = await newPage(shared.browser, { locale: 'ar-EG' });
  await page.goto(origin);
  await look(page, 'landing-ar');
  await page.goto(url);
  await join(page, 'مريم');
  await page.getByTestId('call').waitFor();
  await openPanel(page, 'chat');
  await look(page, 'chat-ar');
  assert.match(await page.getByTestId('leave').getAttribute('aria-label'), /^\p{Script=Arabic}/u);
  assert.equal((await page.getByTestId('panel-chat').boundingBox()).x < 100, true, 'the panel is on the left');
  assert.deepEqual([...problems, ...page.faults], []);
  await page.context().close();
});

/** Presses keys, and checks that some control still has the focus. */
async function press(page, ...keys) {
  for (const key of keys) await page.keyboard.press(key);
  await eventually(`something has the focus after ${keys.join(', ')}`, page, () => document.activeElement !== document.body);
}

test('a whole meeting works by keyboard, at 200 % zoom', async () => {
  const { url, ada } = await openAsHost();
  await join(ada, 'Ada');
  const bob = await visit(shared.browser, url, { viewport: { width: 640, height: 400 } });
  await tabTo(bob, '[data-testid=name]');
  await bob.keyboard.type('Bob');
  await bob.keyboard.press('Enter');
  await hasFocus(bob, '[data-testid=call] *');

  await press(bob, CHORDS.chat);
  await hasFocus(bob, '[data-testid=chat-field]');
  await bob.keyboard.type('Hello');
  await press(bob, 'Enter', 'Control+d');
  await showsMessages(bob, 'Bob', ['Hello']);
  await bob.getByTestId('mic-status').filter({ hasText: "You're muted" }).waitFor({ state: 'attached' });
  await press(bob, 'Escape');

  await openPanel(ada, 'activities');
  await startPoll(ada, POLL);
  await press(bob, 'a');
  await tabTo(bob, '[data-testid=poll] input');
  await press(bob, 'Space');
  await tabTo(bob, '[data-testid=submit-vote]');
  await bob.keyboard.press('Enter');
  await bob.getByTestId('submit-vote').waitFor({ state: 'detached' });
  await press(bob, 'Escape');

  await tabTo(bob, '[data-testid=more]');
  await press(bob, 'Enter');
  await hasFocus(bob, '[role=menu] *');
  await press(bob, 'Escape');
  await hasFocus(bob, '[data-testid=more]');
  assert.ok(await bob.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'the call fits the window');
  await tabTo(bob, '[data-testid=leave]');
  await bob.keyboard.press('Enter');
  await bob.getByTestId('rejoin').waitFor();
  await hasFocus(bob, 'main *, main');
  assert.deepEqual(bob.faults, []);
});
