// Opens what a user wants to present: a PDF, pictures, or an office document, which a node converts.
import { ApiError, type Slides } from '@plenary/client';

import { fill, type Pages, slideOf } from './page-images';
import { checkSize, Refusal, refusalOf } from './refusal';
import { slideTexts } from './texts.svelte';

/** The names of the files that the chooser offers. Their content decides how they are opened. */
export const ACCEPTED = '.pdf,.pptx,.ppsx,.ppt,.pps,.odp,.docx,.doc,.odt,.png,.jpg,.jpeg,.gif,.webp,.avif';

/** Like other readers, pdf.js accepts a header that starts within this many bytes. */
const HEADER_BYTES = 1024;
/** The first bytes of PNG, JPEG, GIF, WebP and AVIF, in hexadecimal. */
const PICTURE = /^(?:89504e47|ffd8ff|47494638|52494646.{8}57454250|.{8}66747970617669)/u;
/** Those of ZIP, and of Microsoft's compound files. */
const OFFICE = /^(?:504b0304|d0cf11e0)/u;
/** A phone's largest photos have 200 million. A browser needs four bytes for each. */
const PIXELS_MAX = 210_000_000;

type Converter = Pick<Slides, 'conversionLimit' | 'convert'>;

export async function kindOf(file: Blob): Promise<'pdf' | 'picture' | 'office' | undefined> {
  const start = await file.slice(0, HEADER_BYTES).arrayBuffer();
  const hex = Array.from(new Uint8Array(start.slice(0, 12)), (byte) => byte.toString(16).padStart(2, '0')).join('');
  // These can contain a PDF.
  if (PICTURE.test(hex)) return 'picture';
  if (OFFICE.test(hex)) return 'office';
  return new TextDecoder().decode(start).includes('%PDF-') ? 'pdf' : undefined;
}

/** Several files must be pictures, and become one deck. `onfonts` gets the fonts that a conversion has replaced. */
export async function openFiles(files: File[], slides: Converter, onfonts: (fonts: string[]) => void): Promise<Pages> {
  const words = slideTexts.slides.refusals;
  const kinds = await Promise.all(files.map(kindOf));
  const [[file], [kind]] = [files, kinds];
  if (file === undefined || kinds.includes(undefined)) throw new Refusal(words.otherType);
  for (const one of files) checkSize(one);
  if (kinds.every((one) => one === 'picture')) return openPictures(files);
  if (files.length > 1) throw new Refusal(words.several);
  const pdf = kind === 'office' ? await convert(file, slides, onfonts) : file;
  const opened = await import('./render').then(({ openPdf }) => openPdf(pdf)).catch(refuse);
  return { ...opened, render: (page) => opened.render(page).catch(refuse) };
}

function refuse(cause: unknown): never {
  throw refusalOf(cause);
}

async function convert(file: File, slides: Converter, onfonts: (fonts: string[]) => void): Promise<Blob> {
  const words = slideTexts.slides.refusals;
  const limit = await slides.conversionLimit();
  if (limit === undefined) throw new Refusal(words.noConverter);
  checkSize(file, limit);
  try {
    const { pdf, replacedFonts } = await slides.convert(file);
    if (replacedFonts.length > 0) onfonts(replacedFonts);
    return pdf;
  } catch (cause) {
    if (!(cause instanceof ApiError)) throw cause;
    if (cause.code === 'UNSUPPORTED_MEDIA_TYPE') throw new Refusal(words.otherType, { cause });
    if (cause.code !== 'VALIDATION_FAILED') throw cause;
    if (cause.message.includes('equations')) throw new Refusal(words.equations, { cause });
    throw new Refusal(cause.message.includes('password') ? words.protected : words.notConverted, { cause });
  }
}

/** The order is that of the names, in which `Slide10` follows `Slide9`. */
function openPictures(files: File[]): Pages {
  const sorted = [...files].sort((one, other) => one.name.localeCompare(other.name, undefined, { numeric: true }));
  return {
    pages: files.length,
    close: () => undefined,
    async render(page) {
      const file = sorted[page - 1] ?? new File([], '');
      const picture = await decode(file).catch((cause: unknown) => {
        throw new Refusal(slideTexts.slides.refusals.badPicture(file.name), { cause });
      });
      return slideOf(picture, (canvas) => {
        fill(canvas, picture);
        picture.close();
        return '';
      });
    },
  };
}

/** An `<img>` tells the size before the pixels are decoded. */
async function decode(file: File): Promise<ImageBitmap> {
  const image = new Image();
  await new Promise((onload, onerror) =>
    Object.assign(image, { onload, onerror, src: URL.createObjectURL(file) }),
  ).finally(() => URL.revokeObjectURL(image.src));
  if (image.naturalWidth * image.naturalHeight > PIXELS_MAX) throw new RangeError('too many pixels');
  return createImageBitmap(file);
}
