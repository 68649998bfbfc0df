// Removes Svelte's code for server-rendered pages. Svelte guards it with a variable that only `hydrate` turns on, but
// the bundler drops the code only if that variable is a constant.
import type { Plugin } from 'vite';

const REPLACEMENTS = { 'export let hydrating = false;': 'export const hydrating = false;', 'hydrating = value;': '' };

export const noHydration: Plugin = {
  name: 'no-hydration',
  apply: 'build',
  transform: {
    filter: { id: /\/svelte\/src\/internal\/client\/dom\/hydration\.js$/u },
    handler(source) {
      let code = source;
      for (const [before, after] of Object.entries(REPLACEMENTS)) {
        if (!code.includes(before)) this.error(`Svelte no longer has the line \`${before}\``);
        code = code.replace(before, after);
      }
      return { code, map: null };
    },
  },
};
