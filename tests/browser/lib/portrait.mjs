// A camera that shows a person in a room, and a viewer that measures every frame of it.
//
// The picture is a part of NASA's portrait of Eileen Collins, which is in the public domain (`astronaut` of scikit-image).
import { copyFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';

const PICTURE = new URL('../clips/astronaut.jpg', import.meta.url);

/** Chromium's argument for this camera. It needs a copy in `folder`, because the file's ending tells it the format. */
export async function portraitCamera(folder) {
  const file = join(folder, 'astronaut.mjpeg');
  await copyFile(PICTURE, file);
  return `--use-file-for-fake-video-capture=${file}`;
}

/**
 * For `prepare` of `visit`: appends `{ width, face, room, top, bottom }` to `window.seen` for each decoded frame. `face` and `room` are
 * the share of the original's detail that remains there. `top` and `bottom` are the colours of the corners on the right.
 */
export async function measuresFrames(page) {
  await page.addInitScript(measureFrames, (await readFile(PICTURE)).toString('base64'));
}

function measureFrames(picture) {
  // The size of the smallest layer, and areas in it: eyes and mouth, the stars of the flag, and the model of a space shuttle.
  const [WIDTH, HEIGHT] = [240, 135];
  const [FACE, ROOM] = [[[95, 44, 36, 34]], [[2, 2, 22, 50], [178, 30, 44, 80]]];
  const context = new OffscreenCanvas(WIDTH, HEIGHT).getContext('2d', { willReadFrequently: true });
  /** The edges of compression blocks have less contrast than this. */
  const NOISE = 24;
  /** The contrast between pixels and their neighbours, which a blur removes. */
  const detail = (areas) => areas.reduce((sum, area) => {
    const { data, width } = context.getImageData(...area);
    for (let at = 5; at < data.length - 4; at += 4) {
      const x = (at >> 2) % width;
      if (x > 0 && x < width - 1) sum += Math.max(0, Math.abs(2 * data[at] - data[at - 4] - data[at + 4]) - NOISE);
    }
    return sum;
  }, 0);
  const colour = (y) => [...context.getImageData(WIDTH - 8, y, 1, 1).data.slice(0, 3)];
  const measure = (image) => {
    context.drawImage(image, 0, 0, WIDTH, HEIGHT);
    image.close();
    return { face: detail(FACE), room: detail(ROOM), top: colour(8), bottom: colour(HEIGHT - 8) };
  };
  const original = createImageBitmap(new Blob([Uint8Array.from(atob(picture), (one) => one.charCodeAt(0))])).then(measure);

  window.seen = [];
  async function watch({ track }) {
    if (track.kind !== 'video') return;
    const frames = new window.MediaStreamTrackProcessor({ track, maxBufferSize: 100 }).readable;
    const { face, room } = await original;
    for await (const frame of frames) {
      const width = frame.displayWidth;
      const one = measure(frame);
      window.seen.push({ ...one, width, face: one.face / face, room: one.room / room });
    }
  }
  window.RTCPeerConnection = class extends window.RTCPeerConnection {
    constructor(...args) {
      super(...args);
      this.addEventListener('track', watch);
    }
  };
}
