// "Be right back" on pages of two nodes.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, leave, visit } from './lib/browser.mjs';
import { chooseFromMore, CHORDS } from './lib/panels.mjs';
import { useCluster } from './lib/stage.mjs';

const shared = useCluster(2);

test('who is right back has microphone and camera off, and everyone sees it', async () => {
  const pages = [];
  for (const [index, name] of ['Ada', 'Bob'].entries()) {
    pages.push(await join(await visit(shared.browser, shared.cluster.nodes[index].url), name));
  }
  const [, bob] = pages;
  // What a key or a button does depends on what Bob's page knows, and that may be a moment behind Ada's.
  const bothSee = (count) => Promise.all(pages.map((page) => sees(page, count)));
  const sees = (page, count) =>
    eventually(`${count} away`, page, (expected) => [...document.querySelectorAll('[data-testid=tile]')].filter((tile) => tile.textContent.includes('Be right back')).length === expected, count);
  await bob.keyboard.press(CHORDS.away);
  await bothSee(1);
  await bob.getByRole('button', { name: 'Unmute microphone' }).waitFor();
  await bob.getByRole('button', { name: 'Turn on camera' }).waitFor();
  await chooseFromMore(bob, 'away');
  await bothSee(0);

  await bob.keyboard.press(CHORDS.away);
  await bothSee(1);
  await bob.getByRole('button', { name: 'Turn on camera' }).click();
  await bothSee(0);

  // Who speaks is back, even if only for as long as the key is held.
  await bob.keyboard.press(CHORDS.away);
  await bothSee(1);
  await bob.keyboard.down(' ');
  await bothSee(0);
  await bob.keyboard.up(' ');
  await bob.getByRole('button', { name: 'Unmute microphone' }).waitFor();

  await bob.keyboard.press(CHORDS.away);
  await bothSee(1);
  await leave(bob);
  await bob.getByTestId('rejoin').click();
  // The next meeting begins as Bob wants it, with both on.
  await bob.getByRole('button', { name: 'Mute microphone', exact: true }).waitFor();
  await bob.getByRole('button', { name: 'Turn off camera' }).waitFor();
  assert.notEqual(await bob.evaluate(() => JSON.parse(localStorage.getItem('plenary.prefs')).micOn), false);
  await join(bob, 'Bob');
  await bothSee(0);
  await Promise.all(pages.map((page) => page.context().close()));
});
