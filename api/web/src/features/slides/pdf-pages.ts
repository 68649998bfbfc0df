// Downloads the pages of a deck, and paints each as a JPEG for a PDF.
import { ApiError, type SlideInfo, type Slides } from '@plenary/client';

import type { PdfPage } from './pdf-file';

/** Pixels per whiteboard unit. On A4, that is about 200 dpi. */
const SCALE = 1.5;
const QUALITY = 0.85;
const RATE_LIMIT_MS = 5000;

interface Options {
  withDrawings: boolean;
  signal: AbortSignal;
  /** Called before each page. */
  onprogress: (page: number, pages: number) => void;
}

/** The pages that the user may read. */
export async function* pagesOf(slides: Slides, deck: string, options: Options): AsyncGenerator<PdfPage> {
  const { withDrawings, signal, onprogress } = options;
  const [all, drawn] = await Promise.all([
    slides.pages(deck),
    withDrawings ? slides.pagesWithDrawings(deck) : undefined,
  ]);
  for (const [index, slide] of all.entries()) {
    onprogress(index + 1, all.length);
    const layers = await Promise.all([
      patiently(() => slides.image(deck, slide.page, 'large'), signal),
      ...(drawn?.includes(slide.page)
        ? [patiently(() => slides.picture(deck, slide.page), signal).then(drawingsIn)]
        : []),
    ]);
    yield { ...slide, jpeg: await jpegOf(slide, layers) };
  }
  signal.throwIfAborted();
}

/** Waits for the rate limit, which a long deck with drawings on every page reaches. */
async function patiently(download: () => Promise<Blob>, signal: AbortSignal): Promise<Blob> {
  for (;;) {
    signal.throwIfAborted();
    try {
      return await download();
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 'RATE_LIMIT_EXCEEDED') throw error;
      await new Promise((resolve) => setTimeout(resolve, error.retryAfterMs ?? RATE_LIMIT_MS));
    }
  }
}

/** An exported page begins with a white background and the page's small image, which would hide the large one. */
async function drawingsIn(picture: Blob): Promise<Blob> {
  const svg = new DOMParser().parseFromString(await picture.text(), 'image/svg+xml');
  for (const name of ['rect', 'use']) svg.querySelector(name)?.remove();
  return new Blob([new XMLSerializer().serializeToString(svg)], { type: 'image/svg+xml' });
}

async function jpegOf({ width, height }: SlideInfo, layers: readonly Blob[]): Promise<Uint8Array> {
  const size = { width: Math.ceil(width * SCALE), height: Math.ceil(height * SCALE) };
  const canvas = Object.assign(document.createElement('canvas'), size);
  const context = canvas.getContext('2d');
  if (context === null) throw new Error('the browser has no memory for a canvas');
  // An application's images can be transparent, which JPEG would turn black.
  context.fillStyle = '#ffffff';
  context.fillRect(0, 0, size.width, size.height);
  context.imageSmoothingQuality = 'high';
  for (const layer of layers) {
    const image = Object.assign(new Image(), { src: URL.createObjectURL(layer) });
    await image.decode().finally(() => URL.revokeObjectURL(image.src));
    context.drawImage(image, 0, 0, size.width, size.height);
  }
  const jpeg = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, 'image/jpeg', QUALITY));
  // Safari limits the memory of all canvases, and collects them late.
  canvas.width = 0;
  if (jpeg === null) throw new Error('the browser has no memory for an image');
  return new Uint8Array(await jpeg.arrayBuffer());
}
