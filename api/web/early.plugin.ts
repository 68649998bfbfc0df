// Adds to `index.html` what the browser has to start before `main.ts` runs.
import { readFileSync } from 'node:fs';

import type { HtmlTagDescriptor, Plugin, Rollup } from 'vite';

const THEME = 'src/styles/theme.js';

type Bundle = Rollup.OutputBundle;

/** A chunk and the chunks that it imports statically, in the order in which they run. */
function withImports(bundle: Bundle, name: string, seen = new Set<string>()): Rollup.OutputChunk[] {
  const chunk = bundle[name];
  if (chunk?.type !== 'chunk' || seen.has(name)) return [];
  seen.add(name);
  return [...chunk.imports.flatMap((imported) => withImports(bundle, imported, seen)), chunk];
}

/** Links to the files of `start.ts`. Without them, importing it from `main.ts` would cost another round trip. */
function startLinks(bundle: Bundle, html: string): HtmlTagDescriptor[] {
  const start = Object.values(bundle).find((one) => one.type === 'chunk' && one.name === 'start');
  if (start === undefined) throw new Error('the build has no chunk for start.ts');
  const chunks = withImports(bundle, start.fileName);
  const links = (rel: string, files: string[]): HtmlTagDescriptor[] =>
    files
      .filter((file) => !html.includes(file))
      .map((file) => ({ tag: 'link', attrs: { rel, crossorigin: true, href: `/${file}` }, injectTo: 'head' }));
  const scripts = chunks.map(({ fileName }) => fileName);
  const styles = chunks.flatMap(({ viteMetadata }) => [...(viteMetadata?.importedCss ?? [])]);
  return [...links('modulepreload', scripts), ...links('stylesheet', styles)];
}

export const early: Plugin = {
  name: 'early',
  renderStart() {
    const source = readFileSync(new URL(THEME, import.meta.url), 'utf8');
    this.emitFile({ type: 'asset', name: 'theme.js', source: source.replace(/^\s*\/\/.*\n/gmu, '') });
  },
  transformIndexHtml: {
    order: 'post',
    handler(html, { filename, bundle }) {
      if (!filename.endsWith('index.html')) return [];
      const built = Object.values(bundle ?? {}).find((one) => one.type === 'asset' && one.names.includes('theme.js'));
      // A classic script runs before the first paint, and the content security policy forbids inline scripts.
      const theme: HtmlTagDescriptor = { tag: 'script', attrs: { src: `/${built?.fileName ?? THEME}` } };
      return [theme, ...(bundle === undefined ? [] : startLinks(bundle, html))];
    },
  },
};
