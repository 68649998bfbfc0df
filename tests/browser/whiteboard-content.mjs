// Texts and images on a whiteboard, from a desktop to a phone.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { eventually, hasShown, join, launch, signedIn, until, visit } from './lib/browser.mjs';
import { hasFocus, pressShortcut, tabTo } from './lib/panels.mjs';
import { startNode } from './lib/process.mjs';
import { areEqual, shows } from './lib/whiteboards.mjs';

let node;
let browser;
before(async () => {
  [node, browser] = await Promise.all([startNode(''), launch()]);
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

/** Waits until the whiteboard on a page has a pixel of this colour in view. */
const showsColour = (page, what, colour) =>
  eventually(`${what} is in view`, page, (expected) => {
    const canvas = document.querySelector('[data-testid=whiteboard] canvas.static');
    const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
    for (let at = 0; at < data.length; at += 4) if ([...expected, 255].every((value, index) => Math.abs(data[at + index] - value) < 60)) return true;
    return false;
  }, colour);

/** Pastes an image of one colour into the middle of the whiteboard: as elements from another Excalidraw, or else as the file of a photo. */
async function paste(page, { colour, isPhoto = false }) {
  await page.getByTestId('whiteboard-editor').click();
  await page.evaluate(async ({ colour, isPhoto }) => {
    const canvas = Object.assign(document.createElement('canvas'), isPhoto ? { width: 2000, height: 400 } : { width: 20, height: 20 });
    const sheet = canvas.getContext('2d');
    const pixels = sheet.createImageData(canvas.width, canvas.height);
    pixels.data.forEach((_, at) => (pixels.data[at] = at % 4 === 3 ? 255 : Math.abs(colour[at % 4] - (((at * at) % 65_521) % 40))));
    sheet.putImageData(pixels, 0, 0);
    const clipboardData = new DataTransfer();
    if (isPhoto) {
      clipboardData.items.add(new File([await new Promise((resolve) => canvas.toBlob(resolve))], 'photo.png', { type: 'image/png' }));
    } else {
      const id = `foreign-${colour.join('-')}`;
      const elements = [{ id: 'image', type: 'image', x: 0, y: 0, width: 100, height: 100, fileId: id, status: 'saved' }];
      clipboardData.setData('text/plain', JSON.stringify({ type: 'excalidraw/clipboard', elements, files: { [id]: { id, mimeType: 'image/png', dataURL: canvas.toDataURL() } } }));
    }
    document.dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
  }, { colour, isPhoto });
}

/** In the page: like Safari, it writes PNG when it is asked for WebP. */
function withoutWebp() {
  const { toBlob } = HTMLCanvasElement.prototype;
  HTMLCanvasElement.prototype.toBlob = function (done, type, quality) {
    toBlob.call(this, done, type === 'image/webp' ? 'image/png' : type, quality);
  };
}

test('what somebody puts on a new whiteboard reaches a phone', async (t) => {
  const { origin, url, token } = node;
  const id = url.split('/').at(-1);
  const prepare = (page) => Promise.all([signedIn(token)(page), page.addInitScript(withoutWebp)]);
  const ada = await join(await visit(browser, url, { prepare, devices: false }), 'Ada');
  const eve = await join(await visit(browser, url, { devices: false, viewport: { width: 390, height: 844 }, scale: 1, isPhone: true }), 'Eve');
  let hasFont = false;
  await ada.route('**/Excalifont*', (route) => until('the font may come', () => hasFont).then(() => route.continue()));
  const editor = ada.getByTestId('whiteboard-editor');

  await t.test('the keyboard opens it, and the focus stays on the page', async () => {
    await pressShortcut(ada, 'd');
    await hasFocus(ada, 'dialog h2');
    await tabTo(ada, '[data-testid=new-whiteboard]');
    await ada.keyboard.press('Enter');
    await Promise.all([shows(ada, 'Ada', 0), shows(eve, 'Eve', 0), hasFocus(ada, 'main')]);
    await ada.getByRole('button', { name: 'Editor menu' }).waitFor();
  });

  await t.test('a text that is written before its font has come gets the right size, and is in view', async () => {
    const { width, height } = await editor.boundingBox();
    await editor.dblclick({ position: { x: width * 0.7, y: height * 0.7 } });
    await ada.keyboard.type('Ideas for Monday');
    await ada.keyboard.press('Escape');
    await showsColour(eve, 'the text', [30, 30, 30]);
    hasFont = true;
    const needed = await ada.evaluate(async () => {
      await document.fonts.load('20px Excalifont');
      return Object.assign(document.createElement('canvas').getContext('2d'), { font: '20px Excalifont' }).measureText('Ideas for Monday').width;
    });
    const whiteboard = await ada.getByTestId('whiteboard').getAttribute('data-whiteboard');
    await until(`the text is ${needed} px wide`, async () => {
      const { elements } = await fetch(`${origin}/api/meeting/${id}/whiteboards/${whiteboard}/export`, { headers: { authorization: `Bearer ${token}` } }).then((response) => response.json());
      return Math.abs(elements[0]?.width - needed) < 0.5;
    });
  });

  await t.test('an image from another Excalidraw is uploaded, or else removed', async () => {
    await ada.route('**/files?*', (route) => route.fulfill({ status: 413, json: { code: 'PAYLOAD_TOO_LARGE' } }), { times: 1 });
    await paste(ada, { colour: [0, 255, 0] });
    await hasShown(ada, 'notices', "The image wasn't added");
    await paste(ada, { colour: [255, 0, 0] });
    await showsColour(eve, 'the image', [255, 0, 0]);
    await areEqual({ ada, eve }, 2);
  });

  await t.test('a photo from a browser that writes no WebP becomes a JPEG', async () => {
    const [upload] = await Promise.all([ada.waitForRequest('**/files?*'), paste(ada, { colour: [0, 0, 255], isPhoto: true })]);
    assert.equal(upload.headers()['content-type'], 'image/jpeg');
    await showsColour(eve, 'the photo', [0, 0, 255]);
  });

  await t.test('the focus stays on the page when it is hidden', async () => {
    await ada.getByTestId('whiteboard-menu').click();
    await ada.getByTestId('action-show').press('Enter');
    await hasFocus(ada, 'main');
  });
  assert.deepEqual([...ada.faults, ...eve.faults], []);
  await Promise.all([ada, eve].map((page) => page.context().close()));
});
