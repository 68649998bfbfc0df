// Devices that flash and beep together, and a measurement of how far apart a recording's player shows and plays the two.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { until } from './browser.mjs';
import { folder } from './process.mjs';

/** Starts a sound server that plays into nothing, since Firefox runs no AudioContext without one. Returns its clients' environment. */
export async function startSoundServer(t) {
  const home = await folder('sound');
  const socket = join(home, 'socket');
  const modules = ['module-null-sink rate=48000 norewinds=1', `module-native-protocol-unix auth-anonymous=1 socket=${socket}`];
  const options = ['-n', '--exit-idle-time=-1', '--disable-shm', ...modules.map((module) => `--load=${module}`)];
  const server = spawn('pulseaudio', options, { env: { PATH: process.env.PATH, HOME: home, XDG_RUNTIME_DIR: home }, stdio: 'ignore' });
  t.after(() => server.kill());
  await until('the sound server listens', () => existsSync(socket));
  return { ...process.env, PULSE_SERVER: `unix:${socket}` };
}

/** In the page: the camera has this colour and the screen is grey. While `window.speaks`, both flash white at each beep. */
export function signalDevices(colour) {
  const SIGNAL_SECONDS = 0.2;
  const audio = new AudioContext();
  const [tone, gain, microphone] = [new OscillatorNode(audio, { frequency: 880 }), new GainNode(audio, { gain: 0 }), audio.createMediaStreamDestination()];
  tone.connect(gain).connect(microphone);
  tone.start();
  let [beepAt, count] = [-1, 0];
  setInterval(() => {
    if (!window.speaks || audio.currentTime < beepAt + SIGNAL_SECONDS) return;
    // The intervals differ, so that no shift of the picture fits as well as none.
    beepAt = Math.max(audio.currentTime + 0.1, beepAt + 0.55 + 0.1 * (count++ % 4));
    gain.gain.setValueAtTime(0.5, beepAt).setValueAtTime(0, beepAt + SIGNAL_SECONDS);
  }, 20);

  function video(background, width) {
    const canvas = Object.assign(document.createElement('canvas'), { width, height: (width * 9) / 16 });
    const sheet = canvas.getContext('2d');
    let drawnAt = 0;
    setInterval(() => {
      const now = audio.currentTime;
      const style = now >= beepAt && now < beepAt + SIGNAL_SECONDS ? '#ffffff' : background;
      // The encoder would drop a flash that closely follows another frame.
      if (style === sheet.fillStyle && (now - drawnAt < 0.1 || (now < beepAt && beepAt - now < 0.1))) return;
      [sheet.fillStyle, drawnAt] = [style, now];
      sheet.fillRect(0, 0, canvas.width, canvas.height);
    }, 5);
    return canvas.captureStream().getVideoTracks()[0];
  }
  Object.assign(navigator.mediaDevices, {
    getUserMedia: async (wanted) => new MediaStream([wanted.audio && microphone.stream.getAudioTracks()[0].clone(), wanted.video && video(colour, 640)].filter(Boolean)),
    getDisplayMedia: async () => new MediaStream([video('#404040', 640)]),
  });
}

/** In the page, once it has a player: `window.signals` gets the times of the decoded beeps and flashes, and the colours that were shown. */
export function watchSignals() {
  const player = document.querySelector('[data-testid=player]');
  const signals = (window.signals = { beeps: [], flashes: [], colours: [] });
  const audio = new AudioContext();
  const analyser = new AnalyserNode(audio, { fftSize: 16_384 });
  audio.createMediaElementSource(player.querySelector('audio')).connect(analyser).connect(audio.destination);
  const samples = new Float32Array(analyser.fftSize);
  setInterval(() => {
    analyser.getFloatTimeDomainData(samples);
    const now = performance.now();
    // A beep begins after 50 ms of silence. Around a seek, the samples can have two.
    for (let index = 0, loud = 0; index < samples.length; index++) {
      if (Math.abs(samples[index]) <= 0.1) continue;
      const at = now - (1000 * (samples.length - index)) / audio.sampleRate;
      if (index - loud > audio.sampleRate / 20 && at > (signals.beeps.at(-1) ?? 0) + 100) signals.beeps.push(at);
      loud = index;
    }
  }, 10);

  const sheet = new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true });
  for (const video of player.querySelectorAll('video')) {
    let last;
    const onFrame = (_, frame) => {
      video.requestVideoFrameCallback(onFrame);
      // During the callback, Firefox can still draw the previous frame. The next one is 100 ms away.
      setTimeout(readFrame, 25, frame);
    };
    const readFrame = ({ expectedDisplayTime: at, mediaTime }) => {
      sheet.drawImage(video, 8, 8, 1, 1, 0, 0, 1, 1);
      const colour = [...sheet.getImageData(0, 0, 1, 1).data.subarray(0, 3)].map((value) => Number(value > 128)).join('');
      const { medium } = video.dataset;
      const isShown = video.classList.contains('shown');
      if (isShown && !signals.colours.includes(colour)) signals.colours.push(colour);
      // A seek can end in the middle of a flash.
      const follows = last !== undefined && last.medium === medium && Math.abs(mediaTime - last.mediaTime) < 0.4 && at - last.at < 500;
      if (isShown && follows && colour === '111' && last.colour !== '111') signals.flashes.push({ at, before: last.colour, tileHeight: video.classList.contains('tile') ? video.videoHeight : 0 });
      last = { medium, mediaTime, colour, at };
    };
    video.requestVideoFrameCallback(onFrame);
  }
}

/** How much later each of these flashes was than the nearest beep, in ms. */
export function offsetsOf(flashes, beeps) {
  assert.ok(beeps.length > 0, 'no beep was heard');
  return flashes.map(({ at }) => Math.round(beeps.map((beep) => at - beep).sort((one, other) => Math.abs(one) - Math.abs(other))[0]));
}
