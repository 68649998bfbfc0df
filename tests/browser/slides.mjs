// Slides in Chromium and Firefox: from a PDF on the meeting's page or dropped on the call, to the attendees' screens and the recap.
import assert from 'node:assert/strict';

import { endMeeting, eventually, join, reload } from './lib/browser.mjs';
import { chooseFile, colourOf, dropFile, pdfFile } from './lib/pdf.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { addSlides, fromMore, has, isGone, joinAsHost, present, schedule, showsSlide, showsStrokes, story, turn } from './lib/stories.mjs';
import { drag, shows } from './lib/whiteboards.mjs';

/** pdf.js and the whiteboard's editor are larger than this, and all code of a call is smaller. */
const LARGE_SCRIPT_BYTES = 300_000;
/** How far lossy compression can change a flat colour. */
const COLOUR_TOLERANCE = 8;

const fileWith = (name, content) => ({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(content) });

/** In the page: `window.violations` has what the content security policy has blocked. */
function watchPolicy() {
  window.violations = [];
  document.addEventListener('securitypolicyviolation', ({ violatedDirective, blockedURI }) => window.violations.push(`${violatedDirective} ${blockedURI}`));
}

/** Waits for a slide, and checks that its image has the page's background and dark text. */
async function seesSlide(page, number) {
  await showsSlide(page, number);
  const { background, darkest } = await page.evaluate(async () => {
    const image = document.querySelector('[data-testid=slide]');
    await image.decode();
    const context = new OffscreenCanvas(960, 540).getContext('2d');
    context.drawImage(image, 0, 0, 960, 540);
    return { background: [...context.getImageData(900, 20, 1, 1).data], darkest: Math.min(...context.getImageData(60, 50, 200, 50).data) };
  });
  assert.ok(colourOf(number).every((value, index) => Math.abs(value - background[index]) <= COLOUR_TOLERANCE), `slide ${number} has the colour ${background}`);
  assert.ok(darkest < 64, `slide ${number} shows no text`);
  await says(page, 'slide-text', `Page ${number}`);
}

const largeScripts = (page) =>
  page.evaluate((limit) => performance.getEntriesByType('resource').filter(({ name, decodedBodySize }) => name.endsWith('.js') && decodedBodySize > limit).length, LARGE_SCRIPT_BYTES);

async function prepare(site) {
  const { host, look } = site;
  await schedule(site, 'lecture', () => byId(host, 'schedule-waiting-room').selectOption('off'));
  await host.evaluate(watchPolicy);
  const refusals = [
    [fileWith('Talk.pptx', 'PK'), "type of file can't be presented"],
    [pdfFile(1, { locked: true }), 'needs a password'],
    [fileWith('Cut.pdf', '%PDF-1.4\n1 0 obj'), "can't be read"],
    [pdfFile(201), 'has 201 pages, and the limit is 200'],
  ];
  for (const [file, words] of refusals) {
    await chooseFile(host, file);
    await says(host, 'slides-error', words);
  }
  assert.equal(await has(host, '[data-testid=deck]'), false);
  await look(host, 'slides-refusal');
  await addSlides(site, 5);
  await isGone(host, 'slides-progress');
  assert.deepEqual(await host.evaluate(() => window.violations), []);
  await joinAsHost(site);
}

/** The attendee joins late, and gets the current page without any large script. */
async function turnPages(site) {
  const { host, look } = site;
  await present(site, 'slides-dialog');
  await turn(host, 'PageDown');
  await seesSlide(host, 2);
  const attendee = await join(await site.open(`/m/${site.meeting}`), 'Sam');
  await seesSlide(attendee, 2);
  await says(attendee, 'slide-announcement', 'Slide 2 of 5: Page 2');
  assert.equal(await has(attendee, '[data-testid=slide-next], [data-testid=draw-on-slide]'), false);
  await turn(host, 'End');
  await seesSlide(attendee, 5);
  await look(host, 'slides-presenter');
  await look(attendee, 'slides-attendee');
  await click(host, 'slide-previous');
  await seesSlide(attendee, 4);
  assert.equal(await largeScripts(attendee), 0);
  return attendee;
}

async function draw({ host, look }, attendee) {
  await click(host, 'draw-on-slide');
  await byId(host, 'drawing-tools').waitFor();
  await shows(host, 'the host', 0);
  await drag(host, byId(host, 'slide'), [0.5, 0.5]);
  await attendee.bringToFront();
  await showsStrokes(attendee, true);
  await look(host, 'slides-drawing');
  for (const [key, page, hasStrokes] of [['PageDown', 5, false], ['PageUp', 4, true]]) {
    await turn(host, key);
    await attendee.bringToFront();
    await seesSlide(attendee, page);
    await showsStrokes(attendee, hasStrokes);
  }
  await click(host, 'stop-drawing');
  await reload(host, 'the host');
  await seesSlide(host, 4);
  await showsStrokes(host, true);
}

/** After the presentation, the attendee can leaf through the pages that were shown. Page 3 was not. */
async function leafThrough({ host }, attendee) {
  await click(host, 'stop-presenting');
  await isGone(attendee, 'slides-tile');
  await fromMore(attendee, 'slides');
  await click(attendee, 'open-deck');
  await seesSlide(attendee, 1);
  for (const page of [2, 4, 5]) {
    await click(attendee, 'slide-next');
    await seesSlide(attendee, page);
  }
}

async function drop({ host, look }, attendee) {
  await dropFile(host, pdfFile(3, { name: 'Outlook.pdf', detailed: true }));
  await says(host, 'dropped-slides', 'Outlook.pdf');
  await look(host, 'slides-dropped');
  await click(host, 'present-dropped');
  await says(attendee, 'slides-tile', 'Outlook');
  await seesSlide(attendee, 1);
  // Zoomed in, a page needs its large image.
  await attendee.bringToFront();
  await attendee.evaluate(() => {
    for (let step = 0; step < 5; step++) document.querySelector('[data-slide-surface]').dispatchEvent(new WheelEvent('wheel', { deltaY: -300 }));
  });
  await eventually('the slide is sharp', attendee, () => document.querySelector('[data-testid=slide]').naturalWidth === 3200);
}

async function readRecap({ host, look }) {
  await host.bringToFront();
  await endMeeting(host);
  await click(host, 'recap');
  await click(host, 'tab-whiteboards');
  await click(host, 'slide-next');
  await says(host, 'slide-text', 'Page 2');
  await byId(host, 'recap-whiteboard', ' img').waitFor();
  await look(host, 'slides-recap');
}

story('a host presents slides', async (site) => {
  await prepare(site);
  const attendee = await turnPages(site);
  await draw(site, attendee);
  await leafThrough(site, attendee);
  await drop(site, attendee);
  await readRecap(site);
});
