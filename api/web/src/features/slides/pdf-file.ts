// Writes pages as a PDF. This file and its library are loaded when a PDF is first made.
import {
  beginText,
  endMarkedContent,
  endText,
  PDFDocument,
  PDFHexString,
  PDFName,
  PDFOperator,
  PDFOperatorNames,
  setFontAndSize,
  setTextMatrix,
  setTextRenderingMode,
  showText,
  StandardFonts,
  TextRenderingMode,
  type PDFFont,
  type PDFPage,
} from '@cantoo/pdf-lib';
import { SLIDE_LIMITS, type SlideInfo } from '@plenary/client';

import { linesOf } from './page-text';

export interface PdfPage extends SlideInfo {
  jpeg: Uint8Array;
}

/** The long side of A4, in points. The original size of a page is not stored. */
const SIDE = 842;
const FONT_SIZE = 12;

export async function pdfOf(title: string, pages: AsyncIterable<PdfPage>): Promise<Blob> {
  const pdf = await PDFDocument.create();
  pdf.setTitle(title);
  const font = await pdf.embedFont(StandardFonts.Helvetica);
  for await (const slide of pages) {
    const [width, height] = [(slide.width * SIDE) / SLIDE_LIMITS.side, (slide.height * SIDE) / SLIDE_LIMITS.side];
    const page = pdf.addPage([width, height]);
    page.drawImage(await pdf.embedJpg(slide.jpeg), { width, height });
    addText(page, font, linesOf(slide.text));
  }
  return new Blob([(await pdf.save()) as Uint8Array<ArrayBuffer>], { type: 'application/pdf' });
}

/** Adds invisible lines, for searching and screen readers. Their places on the page are not known. */
function addText(page: PDFPage, font: PDFFont, lines: readonly string[]): void {
  const [name, known] = [page.node.newFontDictionary(font.name, font.ref), new Set(font.getCharacterSet())];
  const pitch = page.getHeight() / (lines.length + 1);
  page.pushOperators(beginText(), setTextRenderingMode(TextRenderingMode.Invisible));
  lines.forEach((line, index) => {
    const latin = line.replace(/./gu, (letter) => (known.has(letter.codePointAt(0) ?? 0) ? letter : '?'));
    const size = Math.min(FONT_SIZE, pitch, page.getWidth() / font.widthOfTextAtSize(latin, 1));
    const shown = showText(font.encodeText(latin));
    // ISO 32000-1 §14.9.4: the replacement text has the letters that the font lacks.
    const actual = page.doc.context.obj({ ActualText: PDFHexString.fromText(line) }).toString();
    const span = PDFOperator.of(PDFOperatorNames.BeginMarkedContentSequence, [PDFName.of('Span'), actual]);
    page.pushOperators(
      setFontAndSize(name, size),
      setTextMatrix(1, 0, 0, 1, 0, page.getHeight() - (index + 1) * pitch),
      ...(latin === line ? [shown] : [span, shown, endMarkedContent()]),
    );
  });
  page.pushOperators(endText());
}
