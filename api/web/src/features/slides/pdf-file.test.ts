import { decodePDFRawStream, PDFArray, PDFDocument, PDFHexString, PDFName, type PDFRawStream } from '@cantoo/pdf-lib';
import { expect, it } from 'vitest';

import { pdfOf, type PdfPage } from './pdf-file';

/** Only the header, which is all that is read: 1 by 1 pixel in RGB. */
const JPEG = new Uint8Array([0xff, 0xd8, 0xff, 0xc0, 0, 17, 8, 0, 1, 0, 1, 3]);

async function* pages(): AsyncGenerator<PdfPage> {
  yield { page: 1, width: 1600, height: 800, text: 'Heat\n\n熱力学', jpeg: JPEG };
  yield { page: 3, width: 800, height: 1600, text: '', jpeg: JPEG };
}

it('keeps the shape of each page, and its text in any script', async () => {
  const pdf = await PDFDocument.load(await (await pdfOf('Physics', pages())).arrayBuffer());
  expect([pdf.getTitle(), ...pdf.getPages().map((page) => page.getSize())]).toEqual([
    'Physics',
    { width: 842, height: 421 },
    { width: 421, height: 842 },
  ]);
  const stream = pdf.getPage(0).node.lookup(PDFName.of('Contents'), PDFArray).asArray();
  const content = stream
    .map((part) => new TextDecoder().decode(decodePDFRawStream(pdf.context.lookup(part) as PDFRawStream).decode()))
    .join('');
  expect(content).toContain('<48656174> Tj');
  expect(content).toContain(`/ActualText ${PDFHexString.fromText('熱力学').toString()}`);
});
