// Writes compressed copies of scripts, style sheets and models. Nodes serve these copies, so they never compress the
// client themselves.
import { createHash, randomUUID } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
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

/** Brotli is slow, and many files are the same as in the last build. */
const CACHE = fileURLToPath(new URL('node_modules/.cache/plenary-brotli', import.meta.url));
const CACHE_LIFETIME_MS = 7 * 24 * 3_600_000;

async function prepareCache(): Promise<void> {
  await mkdir(CACHE, { recursive: true });
  for (const name of await readdir(CACHE)) {
    const path = join(CACHE, name);
    // A concurrent build may have removed the file.
    const file = await stat(path).catch(() => undefined);
    if (file && Date.now() - file.mtimeMs > CACHE_LIFETIME_MS) await rm(path, { force: true });
  }
}

async function brotli(content: Buffer, quality: number): Promise<Buffer> {
  const hash = createHash('sha256').update(content).digest('hex');
  const path = join(CACHE, [hash, quality, process.versions['brotli']].join('-'));
  const cached = await readFile(path).catch(() => undefined);
  if (cached) return cached;
  const compressed = await promisify(brotliCompress)(content, {
    params: { [constants.BROTLI_PARAM_QUALITY]: quality },
  });
  // An interrupted build must not leave half an entry.
  const temporary = join(CACHE, randomUUID());
  await writeFile(temporary, compressed);
  await rename(temporary, path);
  return compressed;
}

async function compress(path: string): Promise<void> {
  const content = await readFile(path);
  if (content.length < MIN_BYTES) return;
  const isModel = MODEL.test(path);
  await writeFile(`${path}.br`, await brotli(content, isModel ? MODEL_BROTLI_QUALITY : BROTLI_QUALITY));
  // Models need a camera or a microphone and therefore a secure context, in which browsers accept Brotli.
  if (isModel) return;
  await writeFile(`${path}.gz`, await promisify(gzip)(content, { level: constants.Z_BEST_COMPRESSION }));
}

export const precompress: Plugin = {
  name: 'precompress',
  async writeBundle({ dir = '.' }, bundle) {
    const names = Object.keys(bundle).filter((name) => TEXT.test(name) || MODEL.test(name));
    await prepareCache();
    await Promise.all(names.map((name) => compress(join(dir, name))));
  },
};
