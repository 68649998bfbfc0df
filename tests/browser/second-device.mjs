// A host shares a screen from a laptop, and joins with a phone too. Exactly one of the two has the sound.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, receivesVideos, reload, signedIn, visit } from './lib/browser.mjs';
import { drawnScreen } from './lib/devices.mjs';
import { inspect } from './lib/inspect.mjs';
import { CHORDS, isInCall, pressShortcut } from './lib/panels.mjs';
import { scaleFor } from './lib/pictures.mjs';
import { post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';

const shared = useCluster(1);

/** Waits until `loud` has the microphone and plays Bob, and `silent` has neither. */
async function hasSound(loud, silent) {
  for (const [page, isOn] of [[loud, true], [silent, false]]) {
    await page.locator(`[data-testid=mic][aria-label^=${isOn ? 'Mute' : 'Unmute'}]`).waitFor();
    await page.getByTestId('other-device').waitFor({ state: isOn ? 'detached' : 'visible' });
    await eventually(isOn ? 'a page plays sound' : 'the other page is silent', page, (isOn) => {
      const players = [...document.querySelectorAll('audio[data-slot-mid]')];
      return players.length > 0 && players.some(({ muted }) => !muted) === isOn;
    }, isOn);
  }
}

test('a second device joins without echo, takes the sound, and a third replaces the first', async () => {
  const [{ origin }] = shared.cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Review', meeting_type: 'instant', guests_allowed: true }, token);
  const url = `${origin}/m/${id}`;
  const openAsAda = () => visit(shared.browser, url, { prepare: (page) => Promise.all([signedIn(token)(page), drawnScreen(page)]), scale: scaleFor(1) });
  const laptop = await join(await openAsAda(), 'Ada');
  const bob = await join(await visit(shared.browser, url), 'Bob');
  await pressShortcut(laptop, CHORDS.screen);
  const screen = await bob.locator('[data-testid=tile][data-source=screen]').elementHandle();
  const screenGoesOn = async () => {
    await receivesVideos(bob, 'Bob', 2);
    assert.ok(await screen.evaluate(({ isConnected }) => isConnected), 'the screen has never stopped');
  };

  const phone = await openAsAda();
  await phone.getByTestId('join').getByText('Switch here').waitFor();
  const problems = await inspect(phone, 'preview-second-device');
  await phone.getByTestId('join-too').click();
  await isInCall(phone, 'the phone');
  await hasSound(laptop, phone);
  problems.push(...(await inspect(phone, 'other-device')));
  await screenGoesOn();

  await phone.getByTestId('mic').click();
  await hasSound(phone, laptop);
  await reload(phone, 'the phone');
  await hasSound(phone, laptop);
  await screenGoesOn();
  await reload(laptop, 'the laptop');
  await hasSound(phone, laptop);
  await laptop.getByTestId('mic').click();
  await hasSound(laptop, phone);

  const tablet = await openAsAda();
  await tablet.getByTestId('join').getByText('Switch here').click();
  await isInCall(tablet, 'the tablet');
  await laptop.getByTestId('call').waitFor({ state: 'detached' });
  await hasSound(tablet, phone);
  assert.deepEqual([...problems, ...[laptop, phone, tablet, bob].flatMap(({ faults }) => faults)], []);
});
