import { readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { vitePreprocess } from '@sveltejs/vite-plugin-svelte';

const SOURCES = fileURLToPath(new URL('src', import.meta.url));
const components = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.svelte'))
  .map((file) => resolve(SOURCES, file))
  .sort();

/**
 * Scopes a component's styles with its number, since hashes don't compress.
 *
 * @type {NonNullable<import('svelte/compiler').CompileOptions['cssHash']>}
 */
const cssHash = ({ filename, css, hash }) => {
  const index = components.indexOf(resolve(filename));
  return index === -1 ? `svelte-${hash(css)}` : `_${index.toString(36)}`;
};

export default { preprocess: vitePreprocess({ script: false }), compilerOptions: { discloseVersion: false, cssHash } };
