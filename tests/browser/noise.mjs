// What a listener receives from a microphone with speech and noise: with neural noise suppression, without any, and in
// music mode.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join as joinPath } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { eventually, hasShown, join, launch, reload, until, visit } from './lib/browser.mjs';
import { startDev } from './lib/process.mjs';

const SPEECH = fileURLToPath(new URL('../../node/speech/tests/speech.opus', import.meta.url));
/** The microphone repeats a file of this length: speech in its first half, and pink noise throughout. */
const PERIOD_S = 7;
const MIN_NOISE_REDUCTION_DB = 10;
const MAX_SPEECH_LOSS_DB = 3;

let folder;
let node;
let browser;
let ada;
let bob;
const requested = [];
before(async () => {
  folder = await mkdtemp(joinPath(tmpdir(), `plenary-${process.pid}-`));
  const file = joinPath(folder, 'noisy.wav');
  const mix = `atrim=0:${PERIOD_S / 2},apad[speech];anoisesrc=c=pink:a=0.15:seed=1:d=${PERIOD_S}[noise];[noise][speech]amix=duration=first:normalize=0`;
  await promisify(execFile)('ffmpeg', ['-v', 'error', '-i', SPEECH, '-filter_complex', mix, '-ar', '48000', '-ac', '2', file]);
  [node, browser] = await Promise.all([startDev(), launch([`--use-file-for-fake-audio-capture=${file}`])]);
  const prepare = (page) => {
    page.context().on('request', (request) => requested.push(request.url()));
    return page.addInitScript(steadyMicrophone);
  };
  ada = await visit(browser, node.url, { prepare });
  await ada.getByTestId('camera').click();
  await ada.getByTestId('open-settings').click();
  await ada.getByTestId('noise-suppression').selectOption('off');
  // Both pages play in one browser, so Bob's speaker would count as Ada's echo.
  await ada.getByTestId('echo-cancellation').uncheck();
  await ada.keyboard.press('Escape');
  await join(ada, 'Ada');
  bob = await join(await visit(browser, node.url, { devices: false }), 'Bob');
  await eventually('the audio arrives', bob, () => window.plenary.debug().slots.some(({ kind, shown }) => kind === 'audio' && shown !== null));
  await bob.evaluate(recordLevels);
});
after(async () => {
  await browser?.close();
  await node?.stop();
  await rm(folder, { recursive: true, force: true });
});

/**
 * In the page: turns off automatic gain control, which changes the level over time. Audio contexts also claim to run at
 * `window.audioSpeed`, so that the test decides when suppression can't keep up, and not the load on the machine.
 */
function steadyMicrophone() {
  const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
  navigator.mediaDevices.getUserMedia = (wanted) => open({ ...wanted, audio: wanted.audio && { ...wanted.audio, autoGainControl: false } });
  window.audioSpeed = 1;
  Object.defineProperties(AudioContext.prototype, {
    currentTime: { get: () => (window.audioSpeed * performance.now()) / 1000 },
    state: { get: () => 'running' },
  });
}

/** In the page: appends the power of every 100 ms of the received audio to `window.powers`. */
function recordLevels() {
  const context = new AudioContext({ sampleRate: 40_960 });
  const meter = (window.meter = context.createScriptProcessor(4096, 1, 1));
  window.sources = [...document.querySelectorAll('audio')].map(({ srcObject }) => context.createMediaStreamSource(srcObject));
  for (const source of window.sources) source.connect(meter);
  meter.connect(context.destination);
  window.powers = [];
  meter.onaudioprocess = ({ inputBuffer }) => window.powers.push(inputBuffer.getChannelData(0).reduce((sum, sample) => sum + sample ** 2, 0) / 4096);
}

/**
 * Waits until the levels in dB of a whole period at Bob are as expected, and returns them. They come from the sorted
 * powers, so that neither the position in the file nor short dropouts on a busy machine matter: `noise` is the median
 * of the quiet half, and `speech` the mean of the loudest quarter.
 */
async function hears(t, what, isExpected) {
  await bob.evaluate(() => (window.powers = []));
  const count = PERIOD_S * 10;
  const decibels = (power) => 10 * Math.log10(power + 1e-12);
  let levels;
  return until(what, async () => {
    const powers = (await bob.evaluate((count) => window.powers.slice(-count), count)).sort((a, b) => a - b);
    if (powers.length < count) return false;
    const loudest = powers.slice(-Math.round(count / 4));
    levels = { noise: decibels(powers[Math.round(count / 4)]), speech: decibels(loudest.reduce((a, b) => a + b) / loudest.length) };
    return isExpected(levels) && levels;
  }).finally(() => t.diagnostic(`${what}: noise ${levels?.noise.toFixed(1)} dB, speech ${levels?.speech.toFixed(1)} dB`));
}

async function inSettings(change) {
  await ada.getByTestId('microphone-options').click();
  await ada.getByTestId('open-settings-audio').click();
  await change();
  await ada.getByTestId('close-settings').click();
}

/** Waits until Ada sends a live track with these settings. The output of a neural network has no `noiseSuppression`. */
const sendsWith = (expected) =>
  eventually(`Ada sends with ${JSON.stringify(expected)}`, ada, (expected) => {
    const [{ track }] = window.plenary.pc.getSenders();
    return track?.readyState === 'live' && Object.entries(expected).every(([name, value]) => (track.getSettings()[name] ?? null) === value);
  }, expected);

test('neural suppression removes the noise and keeps the speech, and muting silences it', async (t) => {
  await sendsWith({ noiseSuppression: false, echoCancellation: false });
  // In the file, the loudest quarter is 17 dB above the noise.
  const off = await hears(t, 'without suppression', ({ noise, speech }) => Math.abs(speech - noise - 17) < 5);
  await inSettings(() => ada.getByTestId('noise-suppression').selectOption('neural'));
  await sendsWith({ noiseSuppression: null });
  await hears(t, 'with neural suppression', ({ noise, speech }) => off.noise - noise >= MIN_NOISE_REDUCTION_DB && off.speech - speech < MAX_SPEECH_LOSS_DB);
  assert.ok(requested.some((url) => url.endsWith('.wasm')));
  assert.deepEqual(requested.filter((url) => new URL(url).origin !== new URL(node.url).origin), []);

  await ada.getByTestId('mic').click();
  await hears(t, 'muted', ({ speech }) => speech < -70);
  await ada.getByTestId('mic').click();
});

test("the browser's suppression takes over when the network can't keep up", async () => {
  await ada.evaluate(() => (window.audioSpeed = 0.5));
  await hasShown(ada, 'notices', 'Your device is too busy for strong noise suppression.');
  await sendsWith({ noiseSuppression: true });
});

test('music mode sends stereo at a higher bitrate without DTX, until it is turned off', async () => {
  const encodes = (what, isExpected) =>
    until(`Ada encodes ${what}`, async () => {
      const encoder = await ada.evaluate(async () => {
        const report = await window.plenary.pc.getSenders()[0].getStats();
        const { codecId, targetBitrate } = [...report.values()].find(({ type }) => type === 'outbound-rtp') ?? {};
        const parameters = report.get(codecId)?.sdpFmtpLine?.split(';') ?? [];
        return { targetBitrate, stereo: parameters.includes('stereo=1'), dtx: parameters.includes('usedtx=1') };
      });
      return isExpected(encoder);
    });
  await inSettings(() => ada.getByTestId('music-mode').check());
  await sendsWith({ noiseSuppression: false, channelCount: 2 });
  await encodes('music', ({ targetBitrate, stereo, dtx }) => targetBitrate >= 96_000 && stereo && !dtx);
  await inSettings(() => ada.getByTestId('music-mode').uncheck());
  await encodes('speech', ({ targetBitrate, stereo, dtx }) => targetBitrate <= 32_000 && !stereo && dtx);
});

test("the choice survives a reload, and the browser's suppression takes over when the model doesn't load", async () => {
  await ada.route('**/*.wasm', (route) => route.fulfill({ status: 404, body: 'not found' }));
  await reload(ada, 'Ada');
  await hasShown(ada, 'notices', "Strong noise suppression couldn't start.");
  await sendsWith({ noiseSuppression: true, echoCancellation: false });
  assert.deepEqual([...ada.faults, ...bob.faults], []);
});
