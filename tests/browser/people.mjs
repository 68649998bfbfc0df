// The list of people, and what hosts do there. Somebody waits at the host's node when it is killed.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, hasShown, join, moves, receivesMedia, visit } from './lib/browser.mjs';
import { choose, isInCall, knock, namesIn, openPanel, personRow } from './lib/panels.mjs';
import { post as postTo } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';

const shared = useCluster(3);

const post = (path, body, token) => postTo(shared.cluster.nodes[0].origin, path, body, token);

/** Before the page loads: signs in, and counts the tones that it plays. */
const asHost = (token) => (page) => page.addInitScript((mine) => {
  sessionStorage.setItem('plenary.user', mine);
  window.tones = 0;
  const start = OscillatorNode.prototype.start;
  OscillatorNode.prototype.start = function (...when) {
    window.tones += 1;
    return start.apply(this, when);
  };
}, token);

const waits = (page, name) => eventually(`${name} is in the waiting room`, page, (name) => document.querySelector('[data-testid=waiting-room]')?.textContent.includes(name), name);
const comesAndKnocks = async (url, name, options = {}) => {
  const page = await visit(shared.browser, url, options);
  await knock(page, name);
  return page;
};

/** Touches a tile where its menu is: the first touch makes the button visible, and only the next one presses it. */
async function touchesCorner(page, name) {
  await eventually('everybody has a tile', page, () => document.querySelectorAll('[data-testid=tile]').length === 3);
  const tile = page.getByTestId('tile').filter({ hasText: name });
  const touch = async () => {
    const { x, y, width } = await tile.boundingBox();
    await page.touchscreen.tap(x + width - 26, y + 26);
  };
  await touch();
  await tile.locator('.touched').waitFor();
  assert.equal(await page.getByTestId('participant-menu').count(), 0, 'the first touch opens no menu');
  await touch();
  await page.getByTestId('participant-menu').waitFor();
  await page.keyboard.press('Escape');
}

test('hosts look after people, also when their node and that of a waiting person is killed', async () => {
  const { token } = await post('/api/auth/guest', { name: 'Ada' });
  const { id } = await post('/api/meeting', { meeting_name: 'Doors', meeting_type: 'instant', waiting_room_enabled: true }, token);
  const [first, , third] = shared.cluster.nodes.map(({ origin }) => `${origin}/m/${id}`);
  const ada = await join(await visit(shared.browser, third, { prepare: asHost(token), devices: false }), 'Ada');

  const bob = await comesAndKnocks(first, 'Bob');
  await ada.getByTestId('knocking').getByText('Bob').waitFor();
  assert.equal(await ada.title(), '(1) Doors – Plenary');
  assert.equal(await ada.evaluate(() => window.tones), 2);
  assert.equal(await ada.getByRole('button', { name: 'People (1 new)' }).count(), 1);
  await ada.getByTestId('admit').click();
  await isInCall(bob, 'Bob');

  await bob.keyboard.press('h');
  // In the page, which also counts the few seconds until the notice is gone.
  await eventually('Ada clicks on the notice about the hand', ada, () => {
    const notice = [...document.querySelectorAll('[data-testid=notices] button')].find(({ textContent }) => textContent.includes('Bob raised a hand'));
    notice?.click();
    return notice !== undefined;
  });
  await ada.getByTestId('panel-people').waitFor();
  assert.deepEqual([await namesIn(ada, 'hands'), await namesIn(ada, 'people-list')], [['Bob'], ['Ada (you)', 'Bob']]);

  // Only the host decides who speaks.
  await openPanel(ada, 'host');
  await ada.getByTestId('permit-unmute').click();
  await ada.getByTestId('mute-all').click();
  await bob.getByTestId('asked').getByText("The host doesn't let attendees unmute").waitFor();
  await bob.getByTestId('dismiss').click();
  await eventually('Bob sees that he can not unmute', bob, () => document.querySelector('[data-testid=mic]')?.getAttribute('aria-disabled') === 'true');
  await bob.keyboard.press('m');
  await hasShown(bob, 'notices', 'Raise your hand to ask');
  await openPanel(ada, 'people');
  await choose(ada, 'Bob', 'ask-microphone');
  await bob.getByTestId('unmute').click();
  await receivesMedia(ada, 'Ada');

  const cyd = await comesAndKnocks(third, 'Cyd', { devices: false, viewport: { width: 390, height: 844 }, isPhone: true });
  await waits(ada, 'Cyd');
  await eventually('there was a sound for Cyd, too', ada, () => window.tones === 4);
  await ada.getByTestId('write-to-waiting').fill('Two more minutes');
  await ada.keyboard.press('Enter');
  await cyd.getByTestId('waiting-message').getByText('Two more minutes').waitFor();
  await moves(ada, 'Ada', () => shared.cluster.kill(3));
  await shared.cluster.untilElected(1);
  await waits(ada, 'Cyd');
  await cyd.getByTestId('waiting-message').getByText('Two more minutes').waitFor();
  await ada.getByRole('button', { name: 'Admit Cyd' }).click();
  await isInCall(cyd, 'Cyd');
  await touchesCorner(cyd, 'Ada');

  await ada.getByTestId('search-people').fill('CÝD');
  await eventually('the search ignores accents and case', ada, () => document.querySelector('[data-testid=people-list]')?.textContent.includes('Cyd'));

  // The menu works with the keyboard, and asks before it removes somebody.
  await personRow(ada, 'Cyd').getByTestId('menu').focus();
  await ada.keyboard.press('Enter');
  await eventually('the first entry has the focus', ada, () => document.activeElement?.getAttribute('role') === 'menuitem');
  await ada.keyboard.press('Escape');
  await eventually('the button has it again', ada, () => document.activeElement?.dataset.testid === 'menu');
  await choose(ada, 'Cyd', 'remove');
  await ada.getByTestId('confirm').click();
  await cyd.getByTestId('rejoin').click();
  await cyd.getByTestId('join').click();
  await waits(ada, 'Cyd');
  assert.deepEqual([...ada.faults, ...bob.faults, ...cyd.faults], []);
  await Promise.all([ada, bob, cyd].map((page) => page.context().close()));
});
