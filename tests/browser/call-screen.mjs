// The bar, the header and the stage: a host on a desktop who uses the keyboard, and a guest on a small phone.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { endMeeting, eventually, hasShown, join, leave, signedIn, visit } from './lib/browser.mjs';
import { drawnScreen } from './lib/devices.mjs';
import { chatField, chooseFromMore, closePanel, hasFocus } from './lib/panels.mjs';
import { post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { showsLarge } from './lib/tiles.mjs';

const PHONE = { viewport: { width: 320, height: 640 }, devices: false, isPhone: true };

const shared = useCluster(1);

/** Before the page loads: the host's shared screen says that it is a whole monitor. */
const asHost = (token) => async (page) => {
  await signedIn(token)(page);
  await drawnScreen(page);
  await page.addInitScript(() => {
    window.CanvasCaptureMediaStreamTrack.prototype.getSettings = function getSettings() {
      return { ...MediaStreamTrack.prototype.getSettings.call(this), displaySurface: 'monitor' };
    };
  });
};

/** Before the page loads: a share sheet that remembers what it was given. */
const withShareSheet = (page) => page.addInitScript(() => (navigator.share = async (data) => void (window.lastShared = data)));

const microphoneIs = (page, words) => page.getByTestId('mic-status').filter({ hasText: words }).waitFor({ state: 'attached' });
const zoomIs = (page, level) => page.getByTestId('zoom-level').filter({ hasText: level }).waitFor();

async function keyboard(ada) {
  await hasFocus(ada, 'main');
  for (const [key, region] of [['F6', 'footer *'], ['F6', 'header *'], ['Shift+F6', '[data-testid=mic]']]) {
    await ada.keyboard.press(key);
    await hasFocus(ada, region);
  }
  await ada.locator('[data-testid=tooltip][data-label="Mute microphone (Ctrl + D)"]').waitFor();

  // A dialog opens on its primary action, lets the chords through, and returns the focus.
  await ada.getByTestId('more').press('Enter');
  await ada.getByTestId('invite').press('Enter');
  await hasFocus(ada, 'dialog [data-testid=copy-invitation]');
  await ada.keyboard.press('Control+d');
  await microphoneIs(ada, "You're muted");
  await ada.keyboard.press('Escape');
  await hasFocus(ada, '[data-testid=more]');

  await ada.keyboard.press('c');
  await chatField(ada).press('Control+e');
  await hasShown(ada, 'announcements', 'Your camera is off.');
  await ada.keyboard.press('Escape');
  await hasFocus(ada, '[data-testid=more]');
}

const stageOf = (page) => page.getByTestId('stage').boundingBox();

/** Turns a mode on, and checks that its notice leaves the stage as it was. */
async function keepsStage(page, notice, turnOn) {
  const before = await stageOf(page);
  await turnOn();
  await page.getByTestId(notice).waitFor();
  assert.deepEqual(await stageOf(page), before, `${notice} has moved the stage`);
}

async function sharedScreen(ada, phone) {
  await ada.getByTestId('screen').click();
  await ada.getByTestId('sharing').waitFor();
  const [stage, notice] = [await stageOf(ada), await ada.getByTestId('sharing').boundingBox()];
  assert.ok(notice.y >= stage.y + stage.height - 1, 'beside a shared screen, notices have a row below the stage');
  await showsLarge(ada, 'Ada', ['Your screen']);
  await ada.getByTestId('show-own-screen').click();
  await eventually('Ada sees her screen', ada, () => document.querySelector('video.screen')?.videoWidth > 0);

  await showsLarge(phone, 'the phone', ["Ada's screen"]);
  const { x, y, width, height } = await phone.locator('[data-testid=tile][data-source=screen]').boundingBox();
  const session = await phone.context().newCDPSession(phone);
  /** Events carry their own time, so that a busy machine doesn't stretch a double tap. */
  const timestamp = Date.now() / 1000;
  const touch = (type, ...offsets) =>
    session.send('Input.dispatchTouchEvent', { type, timestamp, touchPoints: offsets.map((offset, id) => ({ id, x: x + width / 2 + offset, y: y + height / 2 })) });
  await touch('touchStart', -30, 30);
  await touch('touchMove', -90, 90);
  await touch('touchEnd');
  await zoomIs(phone, '300%');
  await eventually('the picture is three times as wide as its tile', phone, (expected) => {
    return Math.abs(document.querySelector('.screen video').getBoundingClientRect().width - expected) < 2;
  }, 3 * width);
  for (let taps = 0; taps < 2; taps++) {
    await touch('touchStart', 0);
    await touch('touchEnd');
  }
  await zoomIs(phone, '100%');
  await phone.getByTestId('zoom-in').press('+');
  await zoomIs(phone, '150%');

  // The call's controls return when the screen ends, and the focus stays in the call on both pages.
  await phone.getByTestId('maximize').press('Enter');
  await phone.getByTestId('leave').waitFor({ state: 'detached' });
  await ada.getByTestId('stop-sharing').press('Enter');
  await phone.getByTestId('leave').waitFor();
  await Promise.all([hasFocus(ada, 'main'), hasFocus(phone, 'main')]);
}

test('a host invites a guest, shares a screen and ends the meeting', async () => {
  const [{ origin }] = shared.cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Review', meeting_type: 'instant', guests_allowed: true }, token);
  const ada = await join(await visit(shared.browser, `${origin}/m/${id}`, { prepare: asHost(token) }), 'Ada');
  const code = await ada.getByTestId('alone').getByTestId('invitation-code').textContent();
  const link = await ada.getByTestId('invitation-link').textContent();
  assert.equal(link, `${origin}/m/${code}`);
  await keyboard(ada);

  const phone = await join(await visit(shared.browser, link, { ...PHONE, prepare: withShareSheet }), 'Bob');
  await hasShown(ada, 'presence', 'Bob (Guest) joined.');
  await ada.getByTestId('alone').waitFor({ state: 'detached' });
  for (const name of ['mic', 'open-chat', 'open-people', 'leave']) {
    const { x, width } = await phone.locator(`footer [data-testid=${name}]`).boundingBox();
    assert.ok(x >= 0 && x + width <= PHONE.viewport.width, `${name} is in the bar`);
  }
  await phone.getByTestId('people').tap();
  await phone.getByTestId('panel-people').waitFor();
  await closePanel(phone);
  await chooseFromMore(phone, 'invite');
  await phone.getByTestId('share-invitation').tap();
  assert.deepEqual(await phone.evaluate(() => window.lastShared), { title: 'Review', url: link });
  await phone.getByTestId('close-invitation').tap();

  await keepsStage(phone, 'audio-only-banner', () => chooseFromMore(phone, 'audio-only'));
  await phone.getByTestId('end-audio-only').tap();
  await sharedScreen(ada, phone);

  await leave(phone);
  await hasShown(ada, 'presence', 'Bob (Guest) left.');
  await endMeeting(ada);
  await ada.getByRole('heading', { name: 'You ended the meeting' }).waitFor();
  await ada.getByTestId('recap').waitFor();
  assert.deepEqual([...ada.faults, ...phone.faults], []);
});

test('the microphone works in a meeting without video', async () => {
  const [{ origin }] = shared.cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'By ear', meeting_type: 'instant', features: { video_enabled: false } }, token);
  const ada = await join(await visit(shared.browser, `${origin}/m/${id}`, { prepare: signedIn(token) }), 'Ada');
  await ada.getByRole('button', { name: 'Turn on camera: Video is turned off for this meeting.' }).waitFor();
  await microphoneIs(ada, "You're unmuted");
  assert.deepEqual(ada.faults, []);
});
