// Writes PDF files for the tests of slides, and gives them to a page.

const [WIDTH, HEIGHT] = [960, 540];
/** With this many shapes, the small image of a page is about as large as that of a slide with a photo. */
const SHAPES = 450;

/** The background of a page, as red, green and blue from 0 to 255. Neighbouring pages differ clearly. */
export const colourOf = (page) => [97, 59, 31].map((step) => 128 + ((page * step) % 128));

/** Triangles that are the same in each run. They leave the top of the page free. */
function shapesOf(page) {
  let seed = page;
  const random = (limit) => ((seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647) * limit;
  return Array.from({ length: SHAPES }, () => {
    const [x, y] = [random(WIDTH - 60), random(HEIGHT - 200)];
    const corner = () => `${(x + random(60)).toFixed(1)} ${(y + random(60)).toFixed(1)}`;
    return `${[1, 1, 1].map((most) => random(most).toFixed(2)).join(' ')} rg ${corner()} m ${corner()} l ${corner()} l f`;
  });
}

function contentOf(page, detailed, height) {
  const background = `${colourOf(page).map((value) => (value / 255).toFixed(4)).join(' ')} rg 0 0 ${WIDTH} ${height} re f`;
  const content = [background, ...(detailed ? shapesOf(page) : []), `0 g BT /F 64 Tf 60 ${height - 100} Td (Page ${page}) Tj ET`].join('\n');
  return `<< /Length ${content.length} >>\nstream\n${content}\nendstream`;
}

/** A PDF whose page n has a colour of its own and the text "Page n". No password opens a `locked` one. `annotations` go on each page. */
export function pdfOf(pages, { detailed = false, locked = false, portrait = false, annotations = '' } = {}) {
  const height = portrait ? Math.round(WIDTH * Math.SQRT2) : HEIGHT;
  const numbers = Array.from({ length: pages }, (_, index) => index + 1);
  const objects = [
    '<< /Type /Catalog /Pages 2 0 R >>',
    `<< /Type /Pages /Count ${pages} /Kids [${numbers.map((page) => `${2 * page + 2} 0 R`).join(' ')}] >>`,
    '<< /Type /Font /Subtype /Type1 /BaseFont /Helvetica >>',
    ...numbers.flatMap((page) => [
      `<< /Type /Page /Parent 2 0 R /MediaBox [0 0 ${WIDTH} ${height}] /Resources << /Font << /F 3 0 R >> >> /Contents ${2 * page + 3} 0 R /Annots [${annotations}] >>`,
      contentOf(page, detailed, height),
    ]),
  ];
  const hash = `<${'ab'.repeat(32)}>`;
  if (locked) objects.push(`<< /Filter /Standard /V 1 /R 2 /P -4 /O ${hash} /U ${hash} >>`);
  let file = '%PDF-1.4\n';
  const offsets = objects.map((object, index) => {
    const offset = file.length;
    file += `${index + 1} 0 obj\n${object}\nendobj\n`;
    return `${String(offset).padStart(10, '0')} 00000 n \n`;
  });
  const size = objects.length + 1;
  const trailer = `<< /Size ${size} /Root 1 0 R ${locked ? `/Encrypt ${objects.length} 0 R /ID [${hash} ${hash}]` : ''} >>`;
  return Buffer.from(`${file}xref\n0 ${size}\n0000000000 65535 f \n${offsets.join('')}trailer\n${trailer}\nstartxref\n${file.length}\n%%EOF\n`);
}

export const pdfFile = (pages, { name = 'Lecture.pdf', ...options } = {}) => ({ name, mimeType: 'application/pdf', buffer: pdfOf(pages, options) });

/** In the page. Firefox's driver takes only paths, and neither driver can drop a file. */
function give({ files, isDropped, within }) {
  const dataTransfer = new DataTransfer();
  for (const { name, mimeType, base64 } of files) dataTransfer.items.add(new File([Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0))], name, { type: mimeType }));
  if (isDropped) {
    const drop = Object.defineProperty(new DragEvent('drop', { bubbles: true, cancelable: true }), 'dataTransfer', { value: dataTransfer });
    document.querySelector('[data-testid=stage]').dispatchEvent(drop);
  } else {
    Object.assign(document.querySelector(`${within} [data-testid=slides-file]`), { files: dataTransfer.files }).dispatchEvent(new Event('change', { bubbles: true }));
  }
}

const encoded = (files) => [files].flat().map(({ buffer, ...file }) => ({ ...file, base64: buffer.toString('base64') }));

/** Chooses a file or several in the list of slides, which is within the element with this selector. */
export async function chooseFile(page, files, within = 'body') {
  await page.locator(`${within} [data-testid=choose-slides][aria-disabled=false]`).waitFor();
  await page.evaluate(give, { files: encoded(files), isDropped: false, within });
}

/** Drops a file on the stage of a call. */
export const dropFile = (page, file) => page.evaluate(give, { files: encoded(file), isDropped: true });
