import { fileURLToPath } from 'node:url';

import { svelte } from '@sveltejs/vite-plugin-svelte';
import type { Plugin, Rolldown } from 'vite';
import { defineConfig } from 'vitest/config';

import { early, firstLoad } from './early.plugin.ts';
import { excalidraw } from './excalidraw.plugin.ts';
import { litert } from './litert.plugin.ts';
import { languages, translations } from './languages.plugin.ts';
import { noHydration } from './no-hydration.plugin.ts';
import { pdfjs } from './pdfjs.plugin.ts';
import { precompress } from './precompress.plugin.ts';
import { html as messages } from './src/text/en.ts';

/** The node that the dev server proxies to: the node from `scripts/dev`, or else the default of `scripts/up`. */
const node = process.env['PLENARY_NODE_URL'] ?? 'http://127.0.0.1:4500';

/** Replaces `{{key}}` in the HTML pages with the message of that name. */
export const htmlMessages: Plugin = {
  name: 'html-messages',
  transformIndexHtml: (html) =>
    html.replace(/\{\{(\w+)\}\}/gu, (_, key: string) => messages[key as keyof typeof messages]),
};

/** Small modules that the call shares with other pages. As files of their own, they would hardly compress. */
const SMALL_PARTS = [
  'GuestMark|IconButton',
  '(?:captions|moderation|quality|whiteboards)/en',
  'copier|dropped-files|folding|keep-focus|save-file|table-options|tones|words',
  'moderation/limit|participants/(?:guests|names)|rest/activity',
  'client/src/(?:connection/(?:network-change|wait)|events|features/policies/rights|media/worker-script)',
  // Only the portal has reactive URLs.
  'svelte/src/reactivity/(?!url)[\\w-]+',
];
const smallParts: Rolldown.CodeSplittingGroup = {
  name: 'small-parts',
  test: new RegExp(`/(?:${SMALL_PARTS.join('|')})\\.(?:svelte|ts|js)`, 'u'),
  includeDependenciesRecursively: false,
};

/** Most pages of the portal use the texts of several features. */
const portalTexts: Rolldown.CodeSplittingGroup = {
  name: 'portal-texts',
  test: /\/en-portal\.ts$/u,
  includeDependenciesRecursively: false,
};

/**
 * Lazy files are named by their hash alone, because the first file lists them all for preloading. Tests find these
 * chunks by their names.
 */
const NAMED_CHUNKS = new Set(['index', 'call-code', ...translations]);

const COMPONENT_TESTS = 'src/**/*.dom.test.ts';

/** Tests use no styles, and compiling components takes much of their time. */
const forTests = {
  configFile: false,
  preprocess: { style: () => ({ code: '' }) },
  compilerOptions: { dev: false },
} as const;

export default defineConfig({
  plugins: [
    svelte(process.env['VITEST'] ? forTests : {}),
    htmlMessages,
    early,
    noHydration,
    languages,
    excalidraw(),
    litert(),
    pdfjs,
    precompress,
  ],
  resolve: { alias: { '@plenary/client': fileURLToPath(new URL('../client/src/index.ts', import.meta.url)) } },
  worker: { format: 'es', plugins: () => [litert()] },
  optimizeDeps: { exclude: ['@litertjs/core'] },
  experimental: {
    // The site may have a path prefix. The server injects it into the HTML; scripts use relative URLs.
    renderBuiltUrl: (_, { hostType }) => (hostType === 'html' ? undefined : { relative: true }),
  },
  server: {
    fs: { allow: ['.', '../client'] },
    proxy: { '^/(api/|client/|ws$|openapi.json)': { target: node, ws: true } },
  },
  build: {
    // `docs/operators/compatibility.md` lists the browser features that require these minimum versions.
    target: ['chrome108', 'edge108', 'firefox110', 'safari16.4', 'ios16.4'],
    // No inlining, because `default-src 'self'` forbids data: URLs.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    // The limit is in kB. Only lazily loaded chunks are this large, such as RapiDoc for /docs.
    chunkSizeWarningLimit: 1_200,
    rollupOptions: {
      input: ['index.html', 'docs.html'],
      // Otherwise, every user of a reactive set would also load the reactive URLs.
      treeshake: { moduleSideEffects: [{ test: /\/svelte\/src\/reactivity\/url/u, sideEffects: false }] },
      output: {
        codeSplitting: { groups: [firstLoad, smallParts, portalTexts] },
        chunkFileNames: ({ name }) => (NAMED_CHUNKS.has(name) ? 'assets/[name]-[hash].js' : 'assets/[hash:7].js'),
        assetFileNames: ({ names }) =>
          names[0]?.endsWith('.css') === true ? 'assets/[hash:7].css' : 'assets/[name]-[hash][extname]',
      },
    },
  },
  test: {
    setupFiles: ['src/testing/isolation.ts', 'src/catalogue.ts'],
    sequence: { setupFiles: 'list' },
    projects: [
      {
        extends: true,
        test: { name: 'unit', include: ['src/**/*.test.ts', '../client/src/**/*.test.ts'], exclude: [COMPONENT_TESTS] },
      },
      {
        extends: true,
        // Svelte's build for servers can't mount components.
        resolve: { conditions: ['browser'] },
        test: {
          name: 'components',
          include: [COMPONENT_TESTS],
          // After the unit tests, also when files are shuffled: a worker restarts whenever the project changes.
          sequence: { groupOrder: 1 },
          environment: 'happy-dom',
          setupFiles: ['src/testing/setup.ts'],
          server: { deps: { inline: [/@testing-library\/svelte/u] } },
        },
      },
    ],
    // Style sheets are empty in tests, but the test of the brand colours reads this one.
    css: { include: [/tokens\.css/u] },
    // A process for each file would triple the test time. `src/testing/isolation.ts` separates the files instead.
    isolate: false,
    // Generous timeouts, because some tests wait for events and machines can be busy.
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
});
