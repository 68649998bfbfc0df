// Backgrounds, as another participant sees them in every frame that they decode.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join as path } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';

import { eventually, join, launch, newPage, reload, visit } from './lib/browser.mjs';
import { inspect } from './lib/inspect.mjs';
import { chooseFromMore } from './lib/panels.mjs';
import { measuresFrames, portraitCamera } from './lib/portrait.mjs';
import { startNode } from './lib/process.mjs';

/**
 * The share of the original's detail that a sharp area keeps at least, and a hidden one at most. Compression alone leaves about
 * 0.25 in the first frames of the smallest layer, also without an effect. A blur leaves 0.01.
 */
const SHARP = 0.15;
const HIDDEN = 0.1;
const MODEL = /selfie_segmentation.*\.tflite$/u;

let folder;
let application;
let node;
let browser;
let viewer;
let ada;
const requests = [];
before(async () => {
  folder = await mkdtemp(path(tmpdir(), `plenary-${process.pid}-backgrounds-`));
  const manual = await readFile(new URL('../../docs/developers/effects.md', import.meta.url), 'utf8');
  const [example] = /<!-- background\.html -->[^`]*/u.exec(manual);
  application = createServer((_, response) => {
    const page = example.replaceAll('https://meet.example.org/m/MEETING_ID', node.url).replaceAll('https://meet.example.org', node.origin);
    response.writeHead(200, { 'content-type': 'text/html' }).end(page);
  });
  await once(application.listen(0, '127.0.0.1'), 'listening');
  node = await startNode('', { PLENARY__HTTP__ORIGINS: applicationOrigin() });
  browser = await launch([await portraitCamera(folder)]);
  viewer = await join(await visit(browser, node.url, { devices: false, prepare: measuresFrames }), 'Viewer');
});
after(async () => {
  await browser?.close();
  await node?.stop();
  application?.close();
  await rm(folder, { recursive: true, force: true });
});

const applicationOrigin = () => `http://127.0.0.1:${application.address().port}`;

/** Waits for some new frames, and returns all since the last call. */
async function nextFrames() {
  const before = await viewer.evaluate(() => window.seen.length);
  await eventually('the viewer decodes frames', viewer, (count) => window.seen.length >= count, before + 5);
  return viewer.evaluate(() => window.seen.splice(0));
}

function assertHidden(frames) {
  assert.deepEqual(frames.filter(({ face, room }) => face < SHARP || room > HIDDEN), []);
}

/** A photo of 24 megapixels, stored sideways as phones do. Once its EXIF rotation is applied, it is green above blue. */
async function sidewaysPhoto() {
  const halves = 'color=lime:2x2[left];color=blue:2x2[right];[left][right]hstack,scale=6000:4000:flags=neighbor';
  const options = ['-v', 'error', '-filter_complex', halves, '-frames:v', '1', '-f', 'mjpeg', '-'];
  const { stdout: jpeg } = await promisify(execFile)('ffmpeg', options, { encoding: 'buffer' });
  // An APP1 segment with one tag: the orientation (0x0112) is 6, a quarter turn clockwise.
  const exif = Buffer.from('ffe10022' + '457869660000' + '4d4d002a00000008' + '0001' + '011200030000000100060000' + '00000000', 'hex');
  return Buffer.concat([jpeg.subarray(0, 2), exif, jpeg.subarray(2)]);
}

test('the room is blurred and the person sharp from the first frame, also after joining while the model loads', async () => {
  let release;
  const released = new Promise((resolve) => (release = resolve));
  ada = await visit(browser, node.url, {
    async prepare(page) {
      await page.addInitScript(() => (localStorage['plenary.prefs'] ??= JSON.stringify({ audio: { noiseSuppression: 'neural', echoCancellation: true, music: false } })));
      page.context().on('request', (request) => requests.push(request.url()));
      await page.context().route(MODEL, (route) => released.then(() => route.continue()));
    },
  });
  await ada.getByTestId('open-backgrounds').click();
  await ada.getByTestId('background-strong').click();
  await ada.getByTestId('background-status').getByText('Loading your background').waitFor();
  await ada.getByTestId('close-settings').click();
  await join(ada, 'Ada');
  release();
  assertHidden(await nextFrames());
});

test('the room stays hidden when the camera is turned off and on, or chosen again', async () => {
  await ada.getByTestId('camera').click();
  await ada.getByTestId('camera').click();
  await ada.locator('[data-testid=camera][aria-busy=false]').waitFor();
  assertHidden(await nextFrames());
  await ada.getByTestId('camera-options').click();
  await Promise.all([ada.waitForEvent('worker'), ada.getByTestId('camera-0').click()]);
  await ada.locator('[data-testid=camera][aria-busy=false]').waitFor();
  assertHidden(await nextFrames());
});

test('a large, rotated photo replaces the room, and a file that is no image is explained', async () => {
  await chooseFromMore(ada, 'backgrounds');
  const add = (name, buffer) => ada.getByTestId('background-file').setInputFiles({ name, mimeType: 'image/jpeg', buffer });
  await add('notes.jpg', Buffer.from('not an image'));
  await ada.getByTestId('background-error').getByText("isn't an image").waitFor();
  await add('photo.jpg', await sidewaysPhoto());
  await eventually('the viewer sees the photo upright', viewer, () => window.seen.some(({ top, bottom }) => top[0] < 60 && top[1] > 200 && bottom[1] < 60 && bottom[2] > 200));
  assertHidden(await nextFrames());
  assert.deepEqual(await inspect(ada, 'backgrounds'), []);
});

test('the photo is back after a reload, in a browser without insertable streams as well', async () => {
  await ada.addInitScript(() => delete window.MediaStreamTrackProcessor);
  await reload(ada, 'Ada');
  assertHidden(await viewer.evaluate(() => window.seen.splice(0)));
  await ada.locator('[data-testid=camera][aria-busy=false]').waitFor();
  const frames = await nextFrames();
  assertHidden(frames);
  assert.deepEqual(frames.filter(({ top }) => top[0] > 60), []);
});

test('if the effect fails or its model does not load, the room stays hidden until the user decides to show it', async () => {
  const banner = ada.getByTestId('device-error');
  const worker = ada.workers().findLast((one) => one.url().includes('background.worker'));
  // The worker ends with its next frame, which can be before it answers.
  await worker.evaluate(() => void delete self.OffscreenCanvasRenderingContext2D.prototype.drawImage).catch(() => undefined);
  await banner.getByText('Your background has stopped working').waitFor();
  await ada.context().route(MODEL, (route) => route.fulfill({ status: 404 }));
  await banner.getByRole('button', { name: 'Try again' }).click();
  await banner.getByText("Your background couldn't be loaded").waitFor();
  assertHidden(await viewer.evaluate(() => window.seen.splice(0)));

  await ada.getByTestId('device-alternative').click();
  // This also proves that the measurement notices a room.
  await eventually('the viewer sees the room', viewer, (sharp) => window.seen.some(({ room }) => room > sharp), SHARP);
  assert.deepEqual(ada.faults, []);
});

test('with a background and neural noise suppression, no request goes to another origin', () => {
  const paths = requests.map((url) => new URL(url).pathname);
  for (const file of [/litert.*\.wasm$/u, MODEL, /(?:gtcrn|rnnoise).*\.wasm$/u]) assert.ok(paths.some((one) => file.test(one)), String(file));
  assert.deepEqual(requests.filter((url) => new URL(url).origin !== node.origin), []);
});

test('the example in the manual blurs the camera of an application on another origin', async () => {
  await ada.context().close();
  await viewer.context().close();
  viewer = await join(await visit(browser, node.url, { devices: false, prepare: measuresFrames }), 'Viewer');
  const page = await newPage(browser);
  await page.goto(applicationOrigin());
  assertHidden(await nextFrames());
  assert.deepEqual(page.faults, []);
});
