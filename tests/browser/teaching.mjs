// Teaching with a portrait page in Chromium and Firefox: following the zoom, the pointer, the highlighter, a poll and the PDF.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { endMeeting, eventually, join, launch, reload, until } from './lib/browser.mjs';
import { chooseFile, pdfFile } from './lib/pdf.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { has, isGone, joinAsHost, present, schedule, showPanel, showsSlide, startSite, story, turn, writePoll } from './lib/stories.mjs';
import { drag, shows } from './lib/whiteboards.mjs';

/** In the page: the part of the slide that is in view, in fractions of its size. */
function partInView() {
  const [page, room] = ['[data-testid=slide]', '[data-slide-surface]'].map((one) => document.querySelector(one).getBoundingClientRect());
  const share = (pixels, whole) => Math.min(1, Math.max(0, pixels / whole));
  return [share(room.left - page.left, page.width), share(room.top - page.top, page.height), share(room.right - page.left, page.width), share(room.bottom - page.top, page.height)];
}

/** Waits until a page shows this part of the slide, and little else. */
async function seesPart(page, what, part) {
  await page.bringToFront();
  await until(what, async () => (await page.evaluate(partInView)).every((edge, index) => Math.abs(edge - part[index]) < 0.06));
}

/** In the page: `window.pdfs` has the PDF files that it has made. */
function keepPdfs() {
  const { createObjectURL } = URL;
  window.pdfs = [];
  URL.createObjectURL = (blob) => (blob.type === 'application/pdf' && window.pdfs.push(blob), createObjectURL(blob));
  // The file is not saved, since Firefox would open it in a tab.
  HTMLAnchorElement.prototype.click = () => undefined;
}

/** Makes a PDF in the open dialog. Returns for each of its pages whether the middle has a yellow mark. */
async function marksInPdf(page) {
  await page.evaluate(keepPdfs);
  await click(page, 'download-pdf-now');
  await eventually('the PDF is ready', page, () => window.pdfs.length > 0);
  return page.evaluate(async () => {
    const bytes = new Uint8Array(await window.pdfs[0].arrayBuffer());
    const images = [...new TextDecoder('latin1').decode(bytes).matchAll(/\/DCTDecode[^>]*\/Length (\d+)\s*>>\s*stream\n/gu)];
    return Promise.all(images.map(async ({ 0: head, 1: length, index }) => {
      const image = await createImageBitmap(new Blob([bytes.subarray(index + head.length, index + head.length + Number(length))]));
      const context = new OffscreenCanvas(200, 200).getContext('2d');
      context.drawImage(image, 0, 0, 200, 200);
      const blues = context.getImageData(90, 90, 30, 30).data.filter((_, place) => place % 4 === 2);
      return Math.max(...blues) - Math.min(...blues) > 20;
    }));
  });
}

async function begin(site, file) {
  const { host } = site;
  await schedule(site, 'lecture', () => byId(host, 'schedule-waiting-room').selectOption('off'));
  await chooseFile(host, file);
  await byId(host, 'deck', '[data-ready="4"]').waitFor();
  await byId(host, 'download-pdf').waitFor();
  await joinAsHost(site);
  await present({ host });
}

async function wheel(page, deltaY) {
  await page.bringToFront();
  await page.evaluate((deltaY) => document.querySelector('[data-slide-surface]').dispatchEvent(new WheelEvent('wheel', { deltaY })), deltaY);
  return page.evaluate(partInView);
}

async function followZoom(site) {
  const { host } = site;
  await click(host, 'slide-fit-width');
  const part = await wheel(host, 400);
  assert.ok(part[0] < 0.01 && part[2] > 0.99 && part[1] > 0.1 && part[3] < 0.9, `the wheel scrolls the whole width: ${part}`);
  const student = await join(await site.open(`/m/${site.meeting}`), 'Sam');
  await showsSlide(student, 1);
  await seesPart(student, 'a late student follows', part);

  await click(student, 'slide-zoom-out');
  const own = await student.evaluate(partInView);
  const further = await wheel(host, 150);
  await seesPart(student, 'the student keeps their own view', own);
  await click(student, 'follow');
  await seesPart(student, 'the student follows again', further);
  for (const page of [student, host]) {
    await showsSlide(await reload(page, 'a page'), 1);
    await seesPart(page, 'a reload keeps the view', further);
  }
  await turn(host, 'PageDown');
  // The student can have the page before the host, whose view goes to the top only when it appears.
  for (const page of [student, host]) {
    await showsSlide(page, 2);
    await seesPart(page, 'the next page begins at its top', [0, 0, 1, further[3] - further[1]]);
  }
  return student;
}

async function pointAndHighlight({ host, look }, student) {
  await wheel(host, 350);
  await click(host, 'slide-pointer');
  const { x, y, width, height } = await byId(host, 'slide').boundingBox();
  await host.mouse.move(x + 0.25 * width, y + 0.5 * height, { steps: 3 });
  await student.bringToFront();
  await eventually('the student sees the dot where the host points', student, () => {
    const [dot, page] = ['slide-dot', 'slide'].map((id) => document.querySelector(`[data-testid=${id}]`)?.getBoundingClientRect());
    return dot && Math.hypot((dot.x + dot.width / 2 - page.x) / page.width - 0.25, (dot.y + dot.height / 2 - page.y) / page.height - 0.5) < 0.01;
  });
  await click(host, 'draw-on-slide');
  await isGone(student, 'slide-dot');
  await shows(host, 'the host', 0);
  await click(host, 'tool-highlighter');
  await drag(host, byId(host, 'slide'), [0.5, 0.5]);
  await student.bringToFront();
  await eventually('the student sees a translucent mark in the same place', student, () => {
    const canvas = document.querySelector('[data-testid=slides-tile] canvas.static');
    if (!(canvas?.width > 0)) return false;
    const [layer, page] = [canvas, document.querySelector('[data-testid=slide]')].map((one) => one.getBoundingClientRect());
    const scale = canvas.width / layer.width;
    const at = [page.x + page.width / 2 + 8 - layer.x, page.y + page.height / 2 + 5 - layer.y].map((pixels) => pixels * scale);
    const [red, , blue, alpha] = canvas.getContext('2d').getImageData(...at, 1, 1).data;
    return red > 2 * blue && alpha > 50 && alpha < 150;
  });
  await look(host, 'teaching-highlighter');
  await click(host, 'stop-drawing');
}

async function jump({ host, look }, student) {
  await click(host, 'slide-thumbnails');
  await eventually('the next slide has a preview', host, () => document.querySelector('[data-testid=next-slide][data-page="3"] canvas').height === 480);
  await click(host, 'thumbnail-4');
  await showsSlide(student, 4);
  await look(host, 'teaching-thumbnails');
}

async function poll({ host, look }, student) {
  await writePoll(host);
  await click(host, 'save-poll');
  await says(student, 'poll-prompt', 'Which light');
  await click(student, 'slide-zoom-in');
  await look(student, 'teaching-poll');
  await click(student, 'poll-prompt', ' input');
  await click(student, 'submit-vote');
  await isGone(student, 'poll-prompt');
  await says(host, 'voters', '1 person');
  await click(host, 'close-panel');
}

async function openPdfDialog(page) {
  await click(page, 'slides-menu');
  await click(page, 'action-pdf');
}

async function handOut({ host, look }, student) {
  await openPdfDialog(student);
  assert.deepEqual(await marksInPdf(student), [false, true, false], 'the third page was never shown');
  await openPdfDialog(host);
  await look(host, 'teaching-pdf');
  await click(host, 'hand-out');
  await says(host, 'message', 'Script.pdf');
  await showPanel(student, 'chat');
  await says(student, 'message', 'Script.pdf');

  await host.bringToFront();
  await endMeeting(host);
  await click(host, 'recap');
  await click(host, 'tab-files');
  await says(host, 'recap-files', 'Script.pdf');
  await says(host, 'tab-whiteboards', 'Slides');
  await click(host, 'tab-whiteboards');
  await click(host, 'download-pdf');
  assert.deepEqual(await marksInPdf(host), [false, true, false, false]);
  await look(host, 'teaching-recap');
  await click(host, 'download-pdf');
  await click(host, 'pdf-drawings');
  assert.deepEqual(await marksInPdf(host), [false, false, false, false]);
}

story('a host teaches with a portrait page', async (site) => {
  await begin(site, pdfFile(4, { name: 'Script.pdf', portrait: true }));
  const student = await followZoom(site);
  for (const step of [pointAndHighlight, jump, poll, handOut]) await step(site, student);
});

test('a phone that is held sideways shows a slide at its full height', async (t) => {
  const site = await startSite(t, launch, { isMobile: true, hasTouch: true });
  await begin(site, pdfFile(4));
  const student = await join(await site.open(`/m/${site.meeting}`), 'Sam');
  await writePoll(site.host);
  for (const id of ['save-poll', 'close-panel']) await click(site.host, id);
  await byId(student, 'poll-prompt').waitFor();
  for (const [name, page] of Object.entries({ student, host: site.host })) {
    await page.setViewportSize({ width: 844, height: 390 });
    // The slide and the bars adapt in different frames.
    await eventually(`the slide has the height of the screen, and the ${name} can reach all buttons`, page, () => {
      const isReachable = (button) => {
        const { x, y, width, height } = button.getBoundingClientRect();
        return button.contains(document.elementFromPoint(x + width / 2, y + height / 2));
      };
      const buttons = [...document.querySelectorAll('footer button, [data-testid=slides-tile] header button')];
      return document.querySelector('[data-testid=slide]')?.getBoundingClientRect().height > 385 && buttons.every(isReachable);
    });
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/teaching-sideways-${name}.png` });
  }
  assert.ok(await has(student, '[data-testid=poll-prompt]'));
  assert.deepEqual(site.pages.flatMap(({ faults }) => faults), []);
});
