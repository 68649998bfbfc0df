import { screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { joinAs, setSettings } from '../../testing/call';
import { click, hasFocus, isGone, press, shows, user } from '../../testing/page';

it('says why the camera of a meeting without video stays off', async () => {
  const { devices } = await joinAs('host');
  await setSettings({ disabled: ['video'] });
  await screen.findByRole('button', { name: 'Turn on camera: Video is turned off for this meeting.' });
  await user.keyboard('{Control>}e{/Control}');
  await shows('notices', 'Video is turned off for this meeting.');
  expect([devices.media.micOn, devices.media.cameraOn]).toEqual([true, false]);
});

it('changes the layout with the keyboard, and opens its menu on the current one', async () => {
  const { view } = await joinAs('attendee');
  await user.keyboard('w');
  await hasFocus('layout-auto');
  await press('layout-speaker', '{Enter}');
  expect(view.layout).toBe('speaker');
  await isGone('layout-speaker');
  await user.keyboard('w');
  await hasFocus('layout-speaker');
});

it('lists the shortcuts', async () => {
  await joinAs('attendee');
  await user.keyboard('?');
  await shows('shortcuts-dialog', 'Hold to talk');
  await click('close-shortcuts');
  await isGone('shortcuts-dialog');
});
