// Turns the pages of a PDF into images and text. This file and pdf.js are loaded when a file is first chosen.
import type { RenderedSlide } from '@plenary/client';
import { getDocument, PDFWorker, version, type PDFPageProxy } from 'pdfjs-dist/legacy/build/pdf.mjs';
import Parser from 'pdfjs-dist/legacy/build/pdf.worker.mjs?worker';

import { ROOT } from '../../rest/link';
import { type Pages, slideOf } from './page-images';
import { textOf } from './page-text';

/** The folder of the files that pdf.js loads by name. `pdfjs.plugin.ts` fills it. */
const FILES = new URL(
  import.meta.env.DEV ? '/node_modules/pdfjs-dist/' : `${ROOT}assets/pdfjs-${version}/`,
  location.href,
).href;

export async function openPdf(file: Blob): Promise<Pages> {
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

function render(page: PDFPageProxy): Promise<RenderedSlide> {
  return slideOf(page.getViewport({ scale: 1 }), async (canvas, scale) => {
    const task = page.render({ canvas, viewport: page.getViewport({ scale }) });
    task.onContinue = inNextTask;
    const [{ items }] = await Promise.all([page.getTextContent(), task.promise]);
    page.cleanup();
    return textOf(items.filter((item) => 'str' in item));
  });
}

/**
 * Keeps the call responsive while a page is rendered. A hidden tab throttles timers, and gets no animation frames.
 * pdf.js asks for one in `proceed`, unless it renders for print, which has other annotations and layers.
 */
function inNextTask(proceed: () => void): void {
  const own = Object.getOwnPropertyDescriptor(window, 'requestAnimationFrame') ?? {};
  window.requestAnimationFrame = (run) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => {
      port1.close();
      run(performance.now());
    };
    port2.postMessage(undefined);
    return 0;
  };
  try {
    proceed();
  } finally {
    Object.defineProperty(window, 'requestAnimationFrame', own);
  }
}
