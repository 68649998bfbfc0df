// Cameras, microphones, screens and loudspeakers that are chosen, slow, refused, unplugged or paused.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';

import { eventually, join, launch, leave, newPage, receivesMedia, visit } from './lib/browser.mjs';
import { drawnScreen, mutableDevices, smallCamera } from './lib/devices.mjs';
import { chatField, chooseFromMore, openPanel, pressShortcut } from './lib/panels.mjs';
import { startDev } from './lib/process.mjs';
import { draw, shows } from './lib/whiteboards.mjs';

let node;
let browser;
before(async () => {
  [node, browser] = await Promise.all([startDev(), launch(['--use-fake-device-for-media-stream=device-count=2'])]);
});
afterEach(async () => {
  const faults = browser.contexts().flatMap((context) => context.pages()).flatMap((page) => page.faults);
  await Promise.all(browser.contexts().map((context) => context.close()));
  assert.deepEqual(faults, []);
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

const hasButton = (page, name) => page.getByRole('button', { name, exact: true }).waitFor();
const micStatus = (page, words) => page.getByTestId('mic-status').filter({ hasText: words }).waitFor({ state: 'attached' });

/** Waits until a page sends exactly these: the kinds of its enabled tracks, or their labels. */
const sends = (page, expected, property = 'kind') =>
  eventually(`the page sends [${expected}]`, page, ([expected, property]) => {
    if (!window.plenary.pc) return false;
    // A screen's track has a sender for each codec.
    const tracks = new Set(window.plenary.pc.getSenders().map(({ track }) => track));
    return [...tracks].flatMap((track) => (track?.enabled ? track[property] : [])).join() === expected.join();
  }, [expected, property]);

async function openDevicesDialog(page) {
  await page.getByTestId('more').click();
  await page.getByRole('menuitem', { name: 'Settings' }).click();
}

/** Chooses a device by its place in the list, and returns its label. */
async function choose(page, kind, index) {
  const select = page.getByTestId(`${kind}-select`);
  const label = await select.locator('option:not([value=""])').nth(index).textContent();
  await select.selectOption({ label });
  return label;
}

test('the chosen devices are sent and remembered, and one that is gone is replaced', async () => {
  const ada = await join(await visit(browser, node.url), 'Ada');
  await openDevicesDialog(ada);
  const microphone = await choose(ada, 'microphone', 1);
  await ada.getByRole('tab', { name: 'Video' }).click();
  const first = await ada.getByTestId('camera-select').locator('option:not([value=""])').first().textContent();
  const camera = await choose(ada, 'camera', 1);
  await sends(ada, [microphone, camera], 'label');

  await ada.keyboard.press('Escape');
  await leave(ada);
  await ada.getByTestId('rejoin').click();
  await join(ada, 'Ada');
  await sends(ada, [microphone, camera], 'label');

  await ada.evaluate(() => localStorage.setItem('plenary.prefs', JSON.stringify({ camera: 'unplugged' })));
  await leave(ada);
  await ada.reload();
  await ada.getByTestId('camera-select').locator('option:checked', { hasText: first }).waitFor({ state: 'attached' });
  await ada.getByTestId('preview').locator('video').waitFor();
});

/** Opens a page whose permission prompt is open until it calls `answer`, with the name of an error or without. */
async function visitWithPrompt() {
  const page = await newPage(browser, { deviceScaleFactor: 0.5, reducedMotion: 'reduce' });
  await smallCamera(page);
  await page.addInitScript(() => {
    const devices = navigator.mediaDevices;
    const open = devices.getUserMedia.bind(devices);
    const answered = new Promise((resolve) => (window.answer = resolve));
    devices.getUserMedia = async (wanted) => {
      const error = await answered;
      if (error !== undefined && !window.repaired) throw new DOMException('', error);
      return open(wanted);
    };
  });
  await page.goto(node.url);
  return page;
}

test('while the browser asks for permission, the controls show what will be sent, and change it', async () => {
  const ada = await visitWithPrompt();
  await ada.getByTestId('camera-select').getByText('Waiting for access…').waitFor({ state: 'attached' });
  await ada.locator('[data-testid=mic][aria-label="Mute microphone"][aria-busy=true]').waitFor();
  await join(ada, 'Ada');
  await ada.getByText('Your camera and microphone will turn on').waitFor();
  await micStatus(ada, 'Starting your microphone…');
  await hasButton(ada, 'Turn off camera');
  await ada.getByRole('button', { name: 'Mute microphone', exact: true }).click();
  await micStatus(ada, "You're muted");
  await ada.evaluate(() => window.answer());
  await ada.getByTestId('devices-starting').waitFor({ state: 'detached' });
  await sends(ada, ['video']);
  await hasButton(ada, 'Unmute microphone');
});

test('devices that have failed or ended are shown as off, and only the user turns them on', async () => {
  const ada = await visitWithPrompt();
  await ada.evaluate(() => window.answer('NotReadableError'));
  await Promise.all(['Unmute microphone', 'Turn on camera', 'Join to listen'].map((name) => hasButton(ada, name)));
  await join(ada, 'Ada');
  await ada.evaluate(() => (window.repaired = true));
  await openDevicesDialog(ada);
  await choose(ada, 'microphone', 1);
  await ada.getByTestId('meter').waitFor();
  await ada.keyboard.press('Escape');
  await sends(ada, []);
  await ada.getByRole('button', { name: 'Unmute microphone' }).click();
  await sends(ada, ['audio']);

  await ada.evaluate(() => {
    const [{ track }] = window.plenary.pc.getSenders();
    track.stop();
    track.dispatchEvent(new Event('ended'));
  });
  await ada.getByText('Your microphone was disconnected.').waitFor();
  await micStatus(ada, "You're muted");
  await ada.getByRole('button', { name: 'Try again' }).click();
  await micStatus(ada, "You're unmuted");
  await sends(ada, ['audio']);
});

test('a screen share that fails is explained, and works without sound', async () => {
  const ada = await join(await visit(browser, node.url, { devices: false, prepare: drawnScreen }), 'Ada');
  const share = async (name, message) => {
    await ada.evaluate(([name, message]) => {
      const open = (window.openScreen ??= navigator.mediaDevices.getDisplayMedia);
      navigator.mediaDevices.getDisplayMedia = ({ audio }) => (audio ? Promise.reject(new DOMException(message, name)) : open());
    }, [name, message]);
    await ada.getByTestId('screen').click();
  };
  const banner = ada.getByTestId('screen-error');
  await share('NotAllowedError', 'Permission denied by system');
  await banner.getByText('Screen sharing is blocked by your computer.').waitFor();
  await share('NotAllowedError', 'Permission denied by user');
  await banner.waitFor({ state: 'detached' });
  await share('NotReadableError', 'Could not start audio source');
  await banner.getByText("Can't share your screen's audio.").waitFor();
  await banner.getByRole('button', { name: 'Share without sound' }).click();
  await ada.getByTestId('sharing').waitFor();
  await sends(ada, ['video']);
  assert.equal(await banner.count(), 0);
});

/** Waits until a page receives this many videos. */
const receives = (page, count) =>
  eventually(`${count} videos arrive`, page, (count) => window.plenary.debug().slots.filter(({ kind, shown }) => kind === 'video' && shown !== null).length === count, count);

const muteBySystem = (page, muted) => page.evaluate((muted) => window.muteBySystem(muted), muted);

test('devices that the system mutes are shown as muted, and come back', async () => {
  const ada = await join(await visit(browser, node.hostUrl, { prepare: mutableDevices }), 'Ada');
  const bob = await join(await visit(browser, node.url), 'Bob');
  const returnToPage = () => ada.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  await receives(bob, 1);
  for (const [end, tracks] of [[() => muteBySystem(ada, false), 2], [returnToPage, 4]]) {
    await muteBySystem(ada, true);
    await ada.getByTestId('device-error').filter({ hasText: 'paused by the system' }).waitFor();
    await micStatus(ada, "You're muted");
    await bob.getByRole('group', { name: /^Ada.*muted/u }).waitFor();
    await receives(bob, 0);

    await end();
    await micStatus(ada, "You're unmuted");
    await ada.getByTestId('device-error').waitFor({ state: 'detached' });
    await receivesMedia(bob, 'Bob', 5);
    assert.equal(await ada.evaluate(() => window.opened.length), tracks);
  }
});

test('a microphone comes back muted if the host has muted everyone during a phone call', async () => {
  const ada = await join(await visit(browser, node.hostUrl), 'Ada');
  const bob = await join(await visit(browser, node.url, { prepare: mutableDevices }), 'Bob');
  await muteBySystem(bob, true);
  await ada.getByRole('group', { name: /^Bob.*muted/u }).waitFor();
  await muteBySystem(bob, false);
  await micStatus(bob, "You're unmuted");
  await ada.getByRole('group', { name: /^Bob.*muted/u }).waitFor({ state: 'detached' });

  await muteBySystem(bob, true);
  await ada.getByRole('group', { name: /^Bob.*muted/u }).waitFor();
  await openPanel(ada, 'host');
  await Promise.all([ada.waitForResponse('**/participants/mute'), ada.getByTestId('mute-all').click()]);
  await bob.getByTestId('asked').getByText('The host muted you').waitFor();
  await muteBySystem(bob, false);
  await bob.getByTestId('device-error').waitFor({ state: 'detached' });
  await sends(bob, ['video']);
  await hasButton(bob, 'Unmute microphone');
  await bob.getByTestId('mic').click();
  await receivesMedia(ada, 'Ada', 5);
});

test('audio-only mode and picture-in-picture', async () => {
  await join(await visit(browser, node.url), 'Ada');
  const bob = await join(await visit(browser, node.url), 'Bob');
  await receives(bob, 1);
  await chooseFromMore(bob, 'audio-only');
  await Promise.all([receives(bob, 0), sends(bob, ['audio'])]);
  await bob.getByTestId('end-audio-only').click();
  await Promise.all([receives(bob, 1), sends(bob, ['audio', 'video'])]);

  await chooseFromMore(bob, 'picture-in-picture');
  await eventually("Ada's video floats", bob, () => window.documentPictureInPicture.window?.document.querySelector('video:not(.own)')?.videoWidth > 0);
  const clickFloating = (name) => bob.evaluate((name) => window.documentPictureInPicture.window.document.querySelector(`[data-testid=floating-${name}]`).click(), name);
  await clickFloating('mic');
  await micStatus(bob, "You're muted");
  await clickFloating('leave');
  await bob.getByTestId('rejoin').waitFor();
  await eventually('the window has closed', bob, () => window.documentPictureInPicture.window === null);
});

test('audio plays through the chosen speaker, and again after the system has paused it', async () => {
  await join(await visit(browser, node.url), 'Ada');
  const bob = await join(await visit(browser, node.url), 'Bob');
  await receivesMedia(bob, 'Bob', 1);
  await bob.getByTestId('microphone-options').click();
  await bob.getByTestId('speaker-1').click();
  await eventually('all audio plays through the chosen speaker', bob, () => {
    const sinks = [...document.querySelectorAll('audio')].map(({ sinkId }) => sinkId);
    return sinks.length > 0 && sinks.every((id) => id !== '' && id === JSON.parse(localStorage.getItem('plenary.prefs')).speaker);
  });
  const paused = await bob.evaluate(() => [...document.querySelectorAll('audio')].map((audio) => (audio.pause(), audio.paused)));
  assert.ok(paused.includes(true));
  await eventually('all audio plays', bob, () => [...document.querySelectorAll('audio')].every((audio) => !audio.paused));
});

test('Ctrl+D mutes and unmutes while somebody types or draws', async () => {
  const ada = await join(await visit(browser, node.hostUrl), 'Ada');
  await openPanel(ada, 'chat');
  await chatField(ada).pressSequentially('md');
  await ada.keyboard.press('Control+d');
  await micStatus(ada, "You're muted");
  assert.equal(await chatField(ada).inputValue(), 'md');

  await ada.getByTestId('close-panel').click();
  await pressShortcut(ada, 'd');
  await ada.getByTestId('new-whiteboard').click();
  await shows(ada, 'Ada', 0);
  await draw(ada, [0.5, 0.5]);
  await shows(ada, 'Ada', 1);
  await ada.keyboard.press('Control+d');
  await micStatus(ada, "You're unmuted");
  assert.equal(await ada.evaluate(() => Object.values(window.plenary.debug().whiteboards)[0].length), 1, 'the selection is not duplicated');
});
