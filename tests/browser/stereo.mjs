// The audio of a shared tab arrives in stereo on another node: each channel has its own tone.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, until, visit } from './lib/browser.mjs';
import { MIN_RELAYED_BYTES, useRelayingCluster } from './lib/stage.mjs';

/** The tones of the left and the right channel in Hz. */
const TONES = [440, 1760];
/** How much louder the tone of a channel must be than that of the other one; with mono there would be no difference. */
const MIN_DIFFERENCE_DB = 20;

const shared = useRelayingCluster(2);

/** Before the page loads: makes it share a tab with a different tone in each channel. */
const sharesTones = (page) =>
  page.addInitScript((tones) => {
    navigator.mediaDevices.getDisplayMedia = async () => {
      const canvas = Object.assign(document.createElement('canvas'), { width: 320, height: 180 });
      const sheet = canvas.getContext('2d');
      setInterval(() => sheet.fillRect(0, 0, 2, 2), 100);
      const room = new AudioContext();
      const ears = new ChannelMergerNode(room, { numberOfInputs: tones.length });
      tones.forEach((frequency, ear) => {
        const tone = new OscillatorNode(room, { frequency });
        tone.connect(new GainNode(room, { gain: 0.3 })).connect(ears, 0, ear);
        tone.start();
      });
      const sound = new MediaStreamAudioDestinationNode(room, { channelCount: tones.length });
      ears.connect(sound);
      return new MediaStream([...canvas.captureStream(10).getTracks(), ...sound.stream.getTracks()]);
    };
  }, TONES);

/** Adds `window.apart()`: for each audio slot and channel, how much louder its own tone is than the other one, in dB. */
const listens = (page) =>
  page.evaluate((tones) => {
    const room = new AudioContext();
    const slots = [...document.querySelectorAll('audio')].map(({ srcObject }) => {
      const ears = new ChannelSplitterNode(room, { numberOfOutputs: tones.length });
      new MediaStreamAudioSourceNode(room, { mediaStream: srcObject }).connect(ears);
      return tones.map((_, ear) => {
        const spectrum = new AnalyserNode(room, { fftSize: 2048 });
        ears.connect(spectrum, ear);
        return spectrum;
      });
    });
    const heard = (spectrum) => {
      const levels = new Float32Array(spectrum.frequencyBinCount);
      spectrum.getFloatFrequencyData(levels);
      return tones.map((tone) => levels[Math.round((tone * spectrum.fftSize) / room.sampleRate)]);
    };
    window.apart = () => slots.map((ears) => ears.map(heard).map((levels, ear) => levels[ear] - levels[1 - ear]));
  }, TONES);

test('tab audio arrives in stereo', { timeout: 240_000 }, async (t) => {
  const [here, there] = shared.cluster.nodes;
  const sharer = await join(await visit(shared.browser, here.url, { devices: false, prepare: sharesTones }), 'Sharer');
  const listener = await join(await visit(shared.browser, there.url, { devices: false }), 'Listener');
  await sharer.getByTestId('screen').click();
  await eventually('the audio arrives', listener, () => window.plenary.debug().slots.some(({ kind, shown }) => kind === 'audio' && shown !== null));
  await listens(listener);
  await eventually('the channels are different', listener, (least) => window.apart().some((ears) => ears.every((apart) => apart > least)), MIN_DIFFERENCE_DB);
  const heard = (await listener.evaluate(() => window.apart())).filter((ears) => ears.every(Number.isFinite));
  t.diagnostic(`the tones differ by ${heard.map((ears) => ears.map(Math.round).join(' and ')).join('; ')} dB (goal ${MIN_DIFFERENCE_DB})`);
  await until('the nodes have relayed the audio', async () => (await shared.cluster.relayedBytes()) > MIN_RELAYED_BYTES);
  for (const page of [sharer, listener]) assert.deepEqual(page.faults, []);
});
