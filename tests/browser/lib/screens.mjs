// Shared screens whose content follows the clock, so that a receiver can compare its picture with the original.
import { until } from './browser.mjs';

/** `text` is a full page that scrolls every two seconds. In `motion`, everything moves, and the top left has the frame's number. */
export const SCREEN = { width: 1280, height: 720, scrollMs: 2000, frameMs: { text: 200, motion: 50 }, bits: 8, square: 32 };

/** In the page: adds `window.screens`, and makes it share that content. */
function install({ content, width, height, scrollMs, frameMs, bits, square }) {
  const sheet = () => Object.assign(document.createElement('canvas'), { width, height }).getContext('2d', { willReadFrequently: true });
  let seed = 1;
  const random = (limit) => Math.floor(((seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647) * limit);
  const word = () => Array.from({ length: 2 + random(7) }, () => 'eeettaaoinshrdlucmfwyp'[random(22)]).join('');
  const lines = Array.from({ length: 300 }, () => Array.from({ length: 28 }, word).join(' '));
  const painters = {
    text(on, number) {
      Object.assign(on, { fillStyle: '#111', font: '16px sans-serif' });
      for (let row = 0; row < 32; row++) on.fillText(lines[(6 * number + row) % lines.length], 20, 24 + 22 * row);
    },
    motion(on, number) {
      for (let shape = 0; shape < 120; shape++) {
        const angle = 2 * Math.PI * (number / 2 ** bits + shape / 17);
        on.fillStyle = `hsl(${shape * 37} 70% 45% / 0.7)`;
        on.beginPath();
        on.arc(((shape * 211) % width) + 200 * Math.sin(angle), ((shape * 97) % height) + 90 * Math.cos(2 * angle), 15 + (shape % 9) * 9, 0, 7);
        on.fill();
      }
      for (let bit = 0; bit < bits; bit++) Object.assign(on, { fillStyle: (number >> bit) & 1 ? '#fff' : '#000' }).fillRect(bit * square, 0, square, square);
    },
  };
  const paint = (on, number) => {
    Object.assign(on, { fillStyle: '#fff' }).fillRect(0, 0, width, height);
    painters[content](on, number);
    return on;
  };
  const current = () => (content === 'text' ? Math.floor(Date.now() / scrollMs) : Math.floor(Date.now() / frameMs.motion) % 2 ** bits);
  const luma = (on) => {
    const { data } = on.getImageData(0, 0, width, height);
    return Float32Array.from({ length: width * height }, (_, at) => 0.299 * data[4 * at] + 0.587 * data[4 * at + 1] + 0.114 * data[4 * at + 2]);
  };
  window.screens = {
    /** The PSNR of a video's luma in dB, after the best tone curve. Text is read shortly before it scrolls, so a picture that lags behind gets a low value. */
    async psnr(video) {
      if (content === 'text') await new Promise((resolve) => setTimeout(resolve, scrollMs - ((Date.now() + 100) % scrollMs)));
      const [copy, now] = [sheet(), current()];
      copy.drawImage(video, 0, 0, width, height);
      const seen = luma(copy);
      const shown = Array.from({ length: bits }, (_, bit) => (seen[(width * square) / 2 + (bit + 0.5) * square] > 127) << bit).reduce((all, bit) => all | bit);
      // The picture arrives without a canvas's colour space, which shifts all greys alike. That alone would limit it to 33 dB.
      const levels = Array.from({ length: 256 }, () => ({ count: 0, total: 0, squares: 0 }));
      for (const [at, value] of luma(paint(sheet(), content === 'text' ? now : shown)).entries()) {
        const level = levels[Math.round(seen[at])];
        [level.count, level.total, level.squares] = [level.count + 1, level.total + value, level.squares + value ** 2];
      }
      const error = levels.reduce((all, { count, total, squares }) => all + squares - total ** 2 / Math.max(1, count), 0);
      return 10 * Math.log10((255 ** 2 * width * height) / error);
    },
  };
  navigator.mediaDevices.getDisplayMedia = async () => {
    const on = sheet();
    setInterval(() => paint(on, current()), frameMs[content]);
    const stream = on.canvas.captureStream();
    [window.screens.track] = stream.getTracks();
    return stream;
  };
}

/** For `prepare` of `visit`, in the pages of the sender and the receivers. */
export const withScreen = (content) => (page) => page.addInitScript(install, { content, ...SCREEN });

/** For `prepare` of `visit`: a browser that can't decode AV1, like most iPhones. */
export const withoutAv1 = (page) =>
  page.addInitScript(() => {
    const { addTransceiver } = RTCPeerConnection.prototype;
    RTCPeerConnection.prototype.addTransceiver = function (...args) {
      const transceiver = addTransceiver.apply(this, args);
      const { codecs } = RTCRtpReceiver.getCapabilities(transceiver.receiver.track.kind);
      transceiver.setCodecPreferences(codecs.filter(({ mimeType }) => mimeType !== 'video/AV1'));
      return transceiver;
    };
  });

/** The codecs of the videos that the web client sends or receives, and their statistics. */
export const videoStreams = (page, type) =>
  page.evaluate(async (type) => {
    const report = (await window.plenary.pc?.getStats()) ?? new Map();
    const streams = [...report.values()].filter((entry) => entry.type === type && entry.kind === 'video' && entry.active !== false && entry.codecId);
    return streams.map((entry) => ({ ...entry, codec: report.get(entry.codecId).mimeType.replace('video/', '') }));
  }, type);

/** Waits until the web client sends or decodes further frames in exactly these codecs. */
export async function usesCodecs(page, type, ...codecs) {
  const frames = (stream) => stream?.framesSent ?? stream?.framesDecoded ?? 0;
  let before = await videoStreams(page, type);
  await until(`${type} in ${codecs.join(' and ')}`, async () => {
    const now = await videoStreams(page, type);
    const earlier = (stream) => before.find(({ id, codec }) => id === stream.id && codec === stream.codec);
    const used = now.filter((stream) => frames(stream) > 0);
    const isSame = used.map(({ codec }) => codec).sort().join() === codecs.join() && used.every(earlier);
    if (!isSame) before = now;
    return isSame && used.every((stream) => frames(stream) > frames(earlier(stream)));
  });
}
