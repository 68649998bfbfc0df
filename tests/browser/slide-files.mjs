// Slides from pictures, and from the office documents that a real LibreOffice converts, in Chromium and Firefox.
import assert from 'node:assert/strict';

import { eventually, join, receivesMedia } from './lib/browser.mjs';
import { fileMaker, fileWith, hugePicture, RARE_FONT } from './lib/documents.mjs';
import { chooseFile, colourOf, dropFile, pdfFile } from './lib/pdf.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { fromMore, isGone, joinAsHost, schedule, showsNumbers, showsSlide, story, turn } from './lib/stories.mjs';

/** Checks the colours of a slide at fractions of its width, halfway down. */
async function hasColours(page, number, expected) {
  await showsSlide(page, number);
  const found = await page.evaluate(async (count) => {
    const image = document.querySelector('[data-testid=slide]');
    await image.decode();
    const context = new OffscreenCanvas(100, 100).getContext('2d');
    context.drawImage(image, 0, 0, 100, 100);
    return Array.from({ length: count }, (_, index) => [...context.getImageData((100 * (index + 0.5)) / count, 50, 1, 1).data].slice(0, 3));
  }, expected.length);
  assert.ok(found.flat().every((value, index) => Math.abs(value - expected.flat()[index]) < 12), `slide ${number} has ${found.join(' ')}`);
}

async function prepare({ host, look }, make) {
  const whole = await make.presentation('Talk.pptx');
  const refusals = [
    [fileWith('Cut.pptx', whole.buffer.subarray(0, 3000)), "couldn't be converted"],
    [fileWith('Sheet.xls', [0xd0, 0xcf, 0x11, 0xe0, ...Buffer.alloc(2000)]), "type of file can't be presented"],
    [fileWith('Cut.png', (await make.picture('Whole.png', 'red')).buffer.subarray(0, 20)), 'Cut.png is damaged'],
    [await make.nestedText('Nested.odt', 100_000), "couldn't be converted"],
    [hugePicture('Huge.png'), 'Huge.png is damaged or too large'],
    [[whole, pdfFile(1)], 'one document at a time'],
  ];
  for (const [files, words] of refusals) {
    await chooseFile(host, files);
    await says(host, 'slides-error', words);
  }
  const pages = [];
  for (const name of ['A.ppt', 'B.odp', 'C.doc', 'D.odt', 'E.docx']) {
    const isPresentation = /ppt|odp/u.test(name);
    await chooseFile(host, await (isPresentation ? make.presentation(name) : make.text(name)));
    pages.push(isPresentation ? 2 : 1);
    await showsNumbers(host, 'deck', pages, 'data-ready');
    if (!/\.(?:ppt|doc)$/u.test(name)) await says(host, 'replaced-fonts', RARE_FONT);
  }
  await look(host, 'slides-replaced-fonts');
  return whole;
}

async function presentDropped(host, attendee, file) {
  await dropFile(host, file);
  await byId(host, 'present-dropped', ':enabled').waitFor();
  await click(host, 'present-dropped');
  await says(attendee, 'slides-tile', file.name.split('.')[0]);
  await isGone(host, 'dropped-slides');
}

story('a teacher presents what they have', async (site, t) => {
  const [{ host }, make] = [site, await fileMaker(t)];
  await schedule(site, 'lecture', () => byId(host, 'schedule-waiting-room').selectOption('off'));
  const talk = await prepare(site, make);
  await joinAsHost(site);
  const attendee = await join(await site.open(`/m/${site.meeting}`), 'Sam');

  await presentDropped(host, attendee, talk);
  await says(attendee, 'slide-text', 'Page 1');
  await eventually('the teacher is told of the font', host, (font) => document.body.textContent.includes(font), RARE_FONT);

  await presentDropped(host, attendee, await make.linkingText('Linked.odt', 'A secret of the server'));
  await says(attendee, 'slide-text', 'Page 1');
  assert.doesNotMatch(await attendee.evaluate(() => document.querySelector('[data-testid=slide-text]').textContent), /secret/u);

  // The left box is only for the screen, and the right one only for print.
  const box = (left, flags) => `<< /Type /Annot /Subtype /Square /F ${flags} /IC [0 0 0] /Rect [${left} 100 ${left + 480} 400] >>`;
  await presentDropped(host, attendee, pdfFile(1, { name: 'Marked.pdf', annotations: box(0, 0) + box(480, 4 + 32) }));
  await hasColours(attendee, 1, [[0, 0, 0], colourOf(1)]);

  await fromMore(host, 'slides');
  await chooseFile(host, [await make.picture('Photo10.jpg', 'blue'), await make.picture('Photo9.png', 'red@0')]);
  await showsNumbers(host, 'deck', [2, 2, 1, 1, 1, 2, 1, 1, 2], 'data-ready');
  await host.evaluate(() => [...document.querySelectorAll('[data-testid=deck] [data-testid=present]')].at(-1).click());
  await isGone(host, 'slide-list');
  await says(attendee, 'slides-tile', 'Photo');
  await hasColours(attendee, 1, [[255, 255, 255]]);
  await turn(host, 'PageDown');
  await hasColours(attendee, 2, [[0, 0, 255]]);
  await receivesMedia(attendee, 'the attendee');
});
