// Adds the files that pdf.js loads by name when a document needs them.
import { readdirSync, readFileSync } from 'node:fs';

import type { Plugin } from 'vite';

const PACKAGE = new URL('node_modules/pdfjs-dist/', import.meta.url);

/** Left out: the engine for scripts in forms, which never run, and the fonts for which the system has substitutes. */
const FILES = {
  cmaps: /\.bcmap$/u,
  iccs: /\.icc$/u,
  standard_fonts: /^Foxit(?:Symbol|Dingbats)\.pfb$/u,
  wasm: /^(?:jbig2|openjpeg|qcms_bg)\.wasm$/u,
};

export const pdfjs: Plugin = {
  name: 'pdfjs',
  generateBundle() {
    // Browsers cache assets forever, so the folder's name has the version. `features/slides/render.ts` refers to it.
    const { version } = JSON.parse(readFileSync(new URL('package.json', PACKAGE), 'utf8')) as { version: string };
    for (const [folder, pattern] of Object.entries(FILES)) {
      const names = readdirSync(new URL(folder, PACKAGE)).filter((name) => pattern.test(name));
      if (names.length === 0) this.error('This version of pdf.js is different: adapt pdfjs.plugin.ts.');
      for (const name of names) {
        const source = readFileSync(new URL(`${folder}/${name}`, PACKAGE));
        this.emitFile({ type: 'asset', fileName: `assets/pdfjs-${version}/${folder}/${name}`, source });
      }
    }
  },
};
