// A shared screen with small text is legible on three nodes.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, visit } from './lib/browser.mjs';
import { useRelayingCluster } from './lib/stage.mjs';

const [WIDTH, HEIGHT] = [1280, 720];
/** The minimum structural similarity between the original and the received image (Wang et al., 2004); 1 is identical. */
const MIN_SIMILARITY = 0.95;

const shared = useRelayingCluster(3);

/** Before the page loads: makes it share a canvas with text. */
const sharesText = (page) =>
  page.addInitScript(([width, height]) => {
    window.drawText = () => {
      const canvas = Object.assign(document.createElement('canvas'), { width, height });
      const sheet = canvas.getContext('2d');
      sheet.fillStyle = '#fff';
      sheet.fillRect(0, 0, width, height);
      sheet.fillStyle = '#222';
      sheet.font = '15px sans-serif';
      for (let line = 1; line < height / 22; line++) sheet.fillText(`${line}. Whoever reads this line reads it in another room, ${line * 7919} times over.`, 20, line * 22);
      return canvas;
    };
    navigator.mediaDevices.getDisplayMedia = async () => {
      const canvas = window.drawText();
      // A browser only sends frames when something changes, so this simulates a blinking cursor.
      setInterval(() => canvas.getContext('2d').fillRect(width - 4, height - 4, 2, 2), 100);
      return canvas.captureStream(10);
    };
  }, [WIDTH, HEIGHT]);

/** The structural similarity of the received screen and the original text, in blocks of 8 by 8 pixels. */
const similarity = (page) =>
  page.evaluate(([width, height]) => {
    const video = [...document.querySelectorAll('video[data-slot-mid]')].find((one) => one.videoWidth === width);
    if (video === undefined) return 0;
    const luma = (image) => {
      const sheet = Object.assign(document.createElement('canvas'), { width, height }).getContext('2d');
      sheet.drawImage(image, 0, 0);
      const { data } = sheet.getImageData(0, 0, width, height);
      return Float32Array.from({ length: width * height }, (_, at) => 0.299 * data[at * 4] + 0.587 * data[at * 4 + 1] + 0.114 * data[at * 4 + 2]);
    };
    const [seen, drawn] = [luma(video), luma(window.drawText())];
    let sum = 0;
    let blocks = 0;
    for (let top = 0; top + 8 <= height; top += 8) {
      for (let left = 0; left + 8 <= width; left += 8) {
        let [a, b, aa, bb, ab] = [0, 0, 0, 0, 0];
        for (let at = 0; at < 64; at++) {
          const place = (top + (at >> 3)) * width + left + (at & 7);
          const [x, y] = [seen[place], drawn[place]];
          a += x / 64;
          b += y / 64;
          aa += (x * x) / 64;
          bb += (y * y) / 64;
          ab += (x * y) / 64;
        }
        const [c1, c2] = [(0.01 * 255) ** 2, (0.03 * 255) ** 2];
        sum += ((2 * a * b + c1) * (2 * (ab - a * b) + c2)) / ((a * a + b * b + c1) * (aa - a * a + (bb - b * b) + c2));
        blocks += 1;
      }
    }
    return sum / blocks;
  }, [WIDTH, HEIGHT]);

test('text on a shared screen is legible on every node', { timeout: 240_000 }, async (t) => {
  const [first, ...others] = shared.cluster.nodes;
  const sharer = await join(await visit(shared.browser, first.url, { devices: false, prepare: sharesText, scale: 1 }), 'Sharer');
  const viewers = [];
  for (const node of others) viewers.push(await join(await visit(shared.browser, node.url, { devices: false, prepare: sharesText, scale: 1 }), 'Viewer'));
  await sharer.getByTestId('screen').click();
  for (const viewer of viewers) {
    await eventually('the screen is visible', viewer, () => window.plenary.debug().tiles.some(({ source, slotMid }) => source === 'screen' && slotMid !== null));
    const until = performance.now() + 60_000;
    let alike = await similarity(viewer);
    while (alike < MIN_SIMILARITY) {
      assert.ok(performance.now() < until, `the similarity is only ${alike}`);
      alike = await similarity(viewer);
    }
    t.diagnostic(`structural similarity ${alike.toFixed(3)} (goal ${MIN_SIMILARITY})`);
  }
  await sharer.getByTestId('screen').click();
  for (const viewer of viewers) {
    await eventually('the screen is gone', viewer, () => window.plenary.debug().tiles.every(({ source }) => source !== 'screen'));
    assert.deepEqual(viewer.faults, []);
  }
  assert.deepEqual(sharer.faults, []);
});
