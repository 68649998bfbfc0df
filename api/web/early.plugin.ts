// Adds to `index.html` the two scripts that run before `main.ts`: one sets the theme, and one loads the translation.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import type { Plugin, Rolldown } from 'vite';

const THEME = 'src/styles/theme.js';
const LOAD = 'src/load.ts';
/** The tag of `main.ts`. The dev server has a script of its own. */
const MAIN = /<script type="module"( crossorigin)? src="(\/(?:assets|src)\/[^"]+)"><\/script>/u;

const pathOf = (file: string): string => fileURLToPath(new URL(file, import.meta.url));

/** The modules of `load.ts` and the translations, which run before `main.ts`, and those of the API documentation. */
const NOT_MAIN =
  /(?:\/src\/(?:load|text\/(?:translation|fallback|format|locale)|storage\/(?:prefs|store)|docs)\.ts|\/docs\.html|preload-helper.*)$|rapidoc/u;

/** Keeps the first load in one file. The bundler would split off all that a lazy page shares, which compresses worse. */
export const firstLoad: Rolldown.CodeSplittingGroup = {
  name: 'main',
  tags: ['$initial'],
  test: (id) => !NOT_MAIN.test(id),
  includeDependenciesRecursively: false,
};

export const early: Plugin = {
  name: 'early',
  buildStart() {
    if (this.environment.mode !== 'build') return;
    const theme = readFileSync(pathOf(THEME), 'utf8').replace(/^\s*\/\/.*\n/gmu, '');
    this.emitFile({ type: 'asset', name: 'theme.js', source: theme });
    this.emitFile({ type: 'chunk', id: pathOf(LOAD), name: 'load', preserveSignature: false });
  },
  transformIndexHtml: {
    order: 'post',
    handler(html, { filename, bundle = {} }) {
      if (!filename.endsWith('index.html')) return html;
      if (!MAIN.test(html)) throw new Error('index.html has no script for main.ts');
      const files = Object.values(bundle);
      const theme = files.find((one) => one.type === 'asset' && one.names.includes('theme.js'))?.fileName ?? THEME;
      const load = files.find((one) => one.type === 'chunk' && one.name === 'load')?.fileName ?? LOAD;
      const tags = [
        // A classic script runs before the first paint, and the content security policy forbids inline scripts.
        `<script src="/${theme}"></script>`,
        `<script type="module"$1 src="/${load}"></script>`,
        '<link rel="modulepreload"$1 href="$2" data-main>',
      ];
      return html.replace(MAIN, tags.join('\n    '));
    },
  },
};
