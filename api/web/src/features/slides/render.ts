// Turns the pages of a PDF into images and text. This file and pdf.js are loaded when a file is first chosen.
import { SLIDE_LIMITS, type RenderedSlide } from '@plenary/client';
import { getDocument, PDFWorker, version, type PDFPageProxy } from 'pdfjs-dist/legacy/build/pdf.mjs';
import Parser from 'pdfjs-dist/legacy/build/pdf.worker.mjs?worker';

import { ROOT } from '../../rest/link';
import { textOf } from './page-text';

export interface Pdf {
  pages: number;
  render(page: number): Promise<RenderedSlide>;
  close(): void;
}

/** The folder of the files that pdf.js loads by name. `pdfjs.plugin.ts` fills it. */
const FILES = new URL(
  import.meta.env.DEV ? '/node_modules/pdfjs-dist/' : `${ROOT}assets/pdfjs-${version}/`,
  location.href,
).href;

/** The large image has twice the side of the small one, which is enough for a 4K screen. */
const LARGE_SCALE = 2;
const QUALITIES = [0.85, 0.7, 0.5];
/** An image that is too large at the lowest quality shrinks by this factor until it fits. */
const SHRINK = 0.75;

export async function openPdf(file: Blob): Promise<Pdf> {
  const data = await file.arrayBuffer();
  const port = new Parser();
  // pdf.js would wait forever for a worker that has failed to start.
  const failure = new Promise<never>((_, reject) => (port.onerror = () => reject(new Error('the worker has failed'))));
  const task = getDocument({
    data,
    worker: PDFWorker.create({ port, verbosity: 0 }),
    cMapUrl: `${FILES}cmaps/`,
    iccUrl: `${FILES}iccs/`,
    standardFontDataUrl: `${FILES}standard_fonts/`,
    wasmUrl: `${FILES}wasm/`,
    verbosity: 0,
  });
  try {
    const pdf = await Promise.race([task.promise, failure]);
    return {
      pages: pdf.numPages,
      render: async (page) => render(await pdf.getPage(page)),
      close: () => void task.destroy().finally(() => port.terminate()),
    };
  } catch (error) {
    port.terminate();
    throw error;
  }
}

async function render(page: PDFPageProxy): Promise<RenderedSlide> {
  const natural = page.getViewport({ scale: 1 });
  const scale = SLIDE_LIMITS.side / Math.max(natural.width, natural.height);
  const width = Math.max(1, Math.round(natural.width * scale));
  const height = Math.max(1, Math.round(natural.height * scale));
  const large = canvasOf(width * LARGE_SCALE, height * LARGE_SCALE);
  // The intent `display` waits for animation frames, which a hidden tab never gets.
  const viewport = page.getViewport({ scale: scale * LARGE_SCALE });
  const task = page.render({ canvas: large, viewport, intent: 'print' });
  task.onContinue = inNextTask;
  const [{ items }] = await Promise.all([page.getTextContent(), task.promise]);
  page.cleanup();
  const images = await Promise.all([
    encoded(scaled(large, 1 / LARGE_SCALE), SLIDE_LIMITS.smallBytes),
    encoded(large, SLIDE_LIMITS.largeBytes),
  ]);
  return { width, height, text: textOf(items.filter((item) => 'str' in item)), small: images[0], large: images[1] };
}

/** Keeps the call responsive while a page is rendered. A timer would be throttled in a hidden tab. */
function inNextTask(proceed: () => void): void {
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => {
    port1.close();
    proceed();
  };
  port2.postMessage(undefined);
}

const canvasOf = (width: number, height: number): HTMLCanvasElement =>
  Object.assign(document.createElement('canvas'), { width: Math.ceil(width), height: Math.ceil(height) });

function scaled(source: HTMLCanvasElement, factor: number): HTMLCanvasElement {
  const canvas = canvasOf(source.width * factor, source.height * factor);
  const context = canvas.getContext('2d', { alpha: false });
  if (context === null) throw new Error('the browser has no memory for a canvas');
  context.imageSmoothingQuality = 'high';
  context.drawImage(source, 0, 0, canvas.width, canvas.height);
  return canvas;
}

/** Safari can't encode WebP, and returns a PNG instead. */
let imageType = 'image/webp';

/** Encodes a canvas in at most `bytes`, and frees it. */
async function encoded(canvas: HTMLCanvasElement, bytes: number): Promise<Blob> {
  try {
    for (const quality of QUALITIES) {
      const image = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, imageType, quality));
      if (image === null) throw new Error('the browser has failed to encode a canvas');
      if (image.type === 'image/png') {
        imageType = 'image/jpeg';
        return await encoded(canvas, bytes);
      }
      if (image.size <= bytes) return image;
    }
    return await encoded(scaled(canvas, SHRINK), bytes);
  } finally {
    // Safari limits the memory of all canvases, and collects them late.
    canvas.width = 0;
  }
}
