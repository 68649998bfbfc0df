// Writes compressed copies of scripts, style sheets and models. Nodes serve these copies, so they never compress the
// client themselves.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { brotliCompress, constants, gzip } from 'node:zlib';

import type { Plugin } from 'vite';

/** Compression saves next to nothing in a smaller file. */
const MIN_BYTES = 256;

const BROTLI_QUALITY = constants.BROTLI_MAX_QUALITY;

/** For the 9 MB of the segmentation runtime, the highest quality would take twenty times as long. */
const MODEL_BROTLI_QUALITY = 6;

const TEXT = /\.(?:js|css)$/u;
const MODEL = /\.(?:wasm|tflite)$/u;

async function compress(path: string): Promise<void> {
  const content = await readFile(path);
  if (content.length < MIN_BYTES) return;
  const isModel = MODEL.test(path);
  const params = { [constants.BROTLI_PARAM_QUALITY]: isModel ? MODEL_BROTLI_QUALITY : BROTLI_QUALITY };
  await writeFile(`${path}.br`, await promisify(brotliCompress)(content, { params }));
  // Models need a camera or a microphone and therefore a secure context, in which browsers accept Brotli.
  if (isModel) return;
  await writeFile(`${path}.gz`, await promisify(gzip)(content, { level: constants.Z_BEST_COMPRESSION }));
}

export const precompress: Plugin = {
  name: 'precompress',
  async writeBundle({ dir = '.' }, bundle) {
    const names = Object.keys(bundle).filter((name) => TEXT.test(name) || MODEL.test(name));
    await Promise.all(names.map((name) => compress(join(dir, name))));
  },
};
