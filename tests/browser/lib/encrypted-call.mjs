// Participants that use the client library directly, and a view into their encryption workers.
import { createDecipheriv, hkdfSync } from 'node:crypto';

import { eventually, newPage } from './browser.mjs';

/**
 * Joins the meeting of `link` on a page of its node. With a `width`, the participant publishes a canvas of one colour and
 * a tone, which is silent until `window.voice` is enabled. The page has `meeting`, `chat` and `breakouts`, and its `id` is the participant id.
 */
export async function joinWithLibrary(browser, link, name, { width, prepare, ...options } = {}) {
  const page = await newPage(browser, { viewport: { width: 200, height: 100 } });
  await prepare?.(page);
  await page.goto(`${new URL(link).origin}/`);
  await page.evaluate(recordKeys);
  const id = await page.evaluate(async ({ link, name, width, options }) => {
    const { Breakouts, Chat, Meeting } = await import('/client/plenary.js');
    const meeting = new Meeting(link, options);
    Object.assign(window, { meeting, chat: new Chat(meeting), breakouts: new Breakouts(meeting), videos: {}, colour: [0, 0, 0], leftAt: {} });
    window.picture = (width) => {
      const canvas = Object.assign(document.createElement('canvas'), { width, height: (width * 9) / 16 });
      const sheet = canvas.getContext('2d', { willReadFrequently: true });
      // On a busy machine, Chromium captures a canvas only now and then.
      const generator = window.MediaStreamTrackGenerator && new MediaStreamTrackGenerator('video');
      const writer = generator?.writable.getWriter();
      setInterval(() => {
        sheet.fillStyle = `rgb(${window.colour})`;
        sheet.fillRect(0, 0, canvas.width, canvas.height);
        writer?.write(new VideoFrame(canvas, { timestamp: performance.now() * 1000 })).catch(() => undefined);
      }, 200);
      return generator ? Object.assign(generator, { getSettings: () => ({ width, height: canvas.height }) }) : canvas.captureStream().getVideoTracks()[0];
    };
    window.tone = async () => {
      // Without a sound card, Firefox runs no AudioContext. Its fake microphone has a steady tone, while Chromium's beeps.
      if (navigator.userAgent.includes('Firefox')) {
        const audio = { echoCancellation: false, noiseSuppression: false, autoGainControl: false };
        return (await navigator.mediaDevices.getUserMedia({ audio })).getAudioTracks()[0];
      }
      const audio = new AudioContext({ latencyHint: 'playback' });
      const [oscillator, output] = [new OscillatorNode(audio), audio.createMediaStreamDestination()];
      oscillator.connect(new GainNode(audio, { gain: 0.1 })).connect(output);
      oscillator.start();
      return output.stream.getAudioTracks()[0];
    };
    meeting.on('arrived', ({ id }) => {
      for (const source of ['camera', 'screen']) {
        const video = Object.assign(document.createElement('video'), { muted: true, width: 16, height: 9 });
        document.body.prepend((window.videos[`${id} ${source}`] = video));
        meeting.attach(video, id, source);
      }
    });
    meeting.on('left', ({ id }) => (window.leftAt[id] = Date.now()));
    meeting.on('ended', ({ code }) => (window.ended = code));
    meeting.playAudio();
    meeting.subscribe({ video: { mode: 'tracks', tracks: [] } });
    if (width !== undefined) {
      window.voice = await window.tone();
      await meeting.publish('camera', window.picture(width));
      await meeting.publish('microphone', window.voice);
      window.voice.enabled = false;
    }
    await meeting.join({ name });
    return meeting.participantId;
  }, { link, name, width, options });
  return Object.assign(page, { id, name });
}

/** In the page: collects every media key that it ever has in `window.mediaKeys`, as a participant who keeps them could. */
function recordKeys() {
  window.mediaKeys = [];
  const { postMessage } = Worker.prototype;
  Worker.prototype.postMessage = function (message) {
    if (message.baseKey !== undefined) window.mediaKeys.push({ id: message.id, baseKey: [...message.baseKey] });
    postMessage.call(this, message);
  };
}

const COLOURS = [[220, 30, 30], [30, 220, 30], [30, 30, 220], [220, 220, 30], [30, 220, 220], [220, 30, 220], [220, 220, 220]];
let turn = 0;

/** Gives a participant's video another colour, and returns it. */
export async function paint(sender) {
  do turn++;
  while (COLOURS[turn % COLOURS.length] === sender.colour);
  sender.colour = COLOURS[turn % COLOURS.length];
  await sender.evaluate((colour) => void (window.colour = colour), sender.colour);
  return sender.colour;
}

/** Waits until the receivers show a colour that the sender has only now started to send. */
export async function isSeen(sender, receivers, { source = 'camera', width } = {}) {
  const wanted = { key: `${sender.id} ${source}`, colour: await paint(sender), width };
  for (const receiver of receivers) {
    await eventually(`${receiver.name} sees the ${source} of ${sender.name}, ${width ?? 'any number of'} px wide`, receiver, ({ key, colour, width }) => {
      const video = window.videos[key];
      if (!video?.videoWidth || (width !== undefined && video.videoWidth !== width)) return false;
      const sheet = (window.probe ??= new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true }));
      sheet.drawImage(video, 0, 0, 1, 1);
      const seen = sheet.getImageData(0, 0, 1, 1).data;
      return colour.every((value, at) => Math.abs(value - seen[at]) < 60);
    }, wanted);
  }
}

/** The encryption worker of a page in Chromium. */
export const workerOf = (page) => page.workers().find((worker) => worker.url().includes('encryption.worker'));

/**
 * Starts to copy the frames that a page's worker gets from the browser (`read`) or hands to it (`write`). Returns a
 * function that fetches the copies. On a page that only receives, `read` is what a node has forwarded.
 */
export async function captureFrames(page, operation) {
  const worker = workerOf(page);
  await worker.evaluate((operation) => {
    const frames = (self[`${operation}Frames`] = []);
    const copy = (frame) => {
      if (!frame?.data.byteLength) return;
      const { contributingSources } = frame.getMetadata();
      frames.push({ at: Date.now(), type: frame.type ?? 'audio', csrc: contributingSources?.[0], hex: new Uint8Array(frame.data).toHex() });
    };
    const [{ read }, { write }] = [ReadableStreamDefaultReader.prototype, WritableStreamDefaultWriter.prototype];
    if (operation === 'read') {
      ReadableStreamDefaultReader.prototype.read = async function () {
        const result = await read.call(this);
        copy(result.value);
        return result;
      };
    } else {
      WritableStreamDefaultWriter.prototype.write = function (frame) {
        copy(frame);
        return write.call(this, frame);
      };
    }
  }, operation);
  return async () => {
    const frames = await worker.evaluate((operation) => self[`${operation}Frames`], operation);
    return frames.map(({ hex, ...frame }) => ({ ...frame, data: Buffer.from(hex, 'hex') }));
  };
}

/** Tries all keys on a captured frame, following RFC 9605 without the library's code. Returns the clear frame, if any. */
export function decrypt({ type, data }, keys) {
  const clear = { key: 10, delta: 1, audio: (data[0] & 3) === 3 ? 2 : 1 }[type];
  const [idBytes, counterBytes] = [data[clear] >> 4, data[clear] & 15].map((bits) => Math.max(0, bits - 7));
  const end = clear + 1 + idBytes + counterBytes;
  if (data.length < end + 16) return undefined;
  const counter = counterBytes === 0 ? Buffer.of(data[clear] & 7) : data.subarray(end - counterBytes, end);
  for (const key of keys) {
    key.derived ??= derive(key);
    const nonce = key.derived.salt.map((byte, at) => byte ^ (counter[at - 12 + counter.length] ?? 0));
    const cipher = createDecipheriv('aes-128-gcm', key.derived.key, nonce).setAuthTag(data.subarray(-16));
    cipher.setAAD(Buffer.concat([data.subarray(clear, end), data.subarray(0, clear)]));
    try {
      return Buffer.concat([data.subarray(0, clear), cipher.update(data.subarray(end, -16)), cipher.final()]);
    } catch {
      // The frame has another key.
    }
  }
  return undefined;
}

function derive({ id, baseKey }) {
  const suffix = Buffer.from(`${id.toString(16).padStart(16, '0')}0004`, 'hex');
  const info = (label) => Buffer.concat([Buffer.from(`SFrame 1.0 Secret ${label} `), suffix]);
  const expand = (label, length) => Buffer.from(hkdfSync('sha256', Buffer.from(baseKey), '', info(label), length));
  return { key: expand('key', 16), salt: expand('salt', 12) };
}

/** Whether the browser's decoder gets a picture of this colour out of a VP8 keyframe. */
export function decodesTo(page, keyframe, colour) {
  return page.evaluate(async ({ bytes, colour }) => {
    const sheet = new OffscreenCanvas(8, 8).getContext('2d');
    const output = (frame) => {
      sheet.drawImage(frame, 0, 0, 8, 8);
      frame.close();
    };
    const decoder = new VideoDecoder({ output, error: () => undefined });
    decoder.configure({ codec: 'vp8' });
    decoder.decode(new EncodedVideoChunk({ type: 'key', timestamp: 0, data: Uint8Array.from(bytes) }));
    await decoder.flush().catch(() => undefined);
    return sheet.getImageData(0, 0, 8, 8).data.every((value, at) => Math.abs(value - (colour[at % 4] ?? 255)) < 60);
  }, { bytes: [...keyframe], colour });
}
