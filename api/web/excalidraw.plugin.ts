// Bundles Excalidraw, the whiteboard editor, without the parts that Plenary doesn't need. The package loads fonts from
// another host, and includes 13 MB of Chinese glyphs, 2 MB of font subsetting code and 50 translations.
import type { Plugin } from 'vite';

import { translations } from './languages.plugin.ts';

interface Change {
  find: RegExp;
  replace: string;
  /** The expected number of matches in the package. Without it, there must be at least one. */
  count?: number;
}

/** Embeds whole fonts in exported images instead of subsetting them. */
const WHOLE_FONTS = `
const read = (buffer) => new Promise((resolve, reject) => {
  const reader = new FileReader();
  reader.onload = () => resolve(reader.result);
  reader.onerror = () => reject(reader.error);
  reader.readAsDataURL(new Blob([buffer], { type: 'font/woff2' }));
});
export { read as subsetToBase64, read as toBase64 };
export const Commands = {};
`;

const MENU_LABEL = '/src/features/whiteboards/editor/menu-label.ts';

const LANGUAGES = ['en', ...translations.map((tag) => tag.split('-')[0])];

const CHANGES: Change[] = [
  // These writing systems fall back to a system font.
  { find: /=\[(?:\{uri:[\w$]+,descriptors:\{unicodeRange:"[^"]*"\}\},?){100,}\]/gu, replace: '=[]', count: 1 },
  { find: /"\.\/fonts\/Xiaolai\/[^"]*"/gu, replace: '""', count: 209 },
  { find: /"(\.\/fonts\/[^"]*\.woff2)"/gu, replace: 'new URL("$1",import.meta.url).href', count: 21 },
  { find: /`https:\/\/esm\.sh\/.*?\/dist\/prod\/`/gu, replace: 'location.origin', count: 1 },
  { find: /=typeof Worker<"u"/gu, replace: '=false', count: 1 },
  { find: /import\("\.\/subset-worker\.chunk\.js"\)/gu, replace: 'Promise.reject()', count: 1 },
  // Only the languages that the page has are included.
  {
    find: new RegExp(`import\\("\\./locales/(?!(?:${LANGUAGES.join('|')})-)[^"]*"\\)`, 'gu'),
    replace: 'Promise.resolve({default:{}})',
  },
  // Excalidraw sets the language and the direction of the whole page.
  { find: /document\.documentElement\.(?:dir|lang)=(?!=)/gu, replace: '({}).ignored=', count: 2 },
  // package.json puts a tiny package in the place of this large one.
  { find: /import\("@excalidraw\/mermaid-to-excalidraw"\)/gu, replace: 'Promise.reject()', count: 2 },
  // Excalidraw's menu button has no accessible name.
  {
    find: /"data-testid":"main-menu-trigger"/gu,
    replace: '$&,"aria-label":editorMenuLabel',
    count: 1,
  },
  // The editor's footer is not the footer of the page.
  { find: /role:"contentinfo",/gu, replace: '', count: 1 },
  // The name of the zoom button must contain its visible text. The title still says what the button does.
  { find: /"aria-label":[\w$]+\("buttons\.resetZoom"\),/gu, replace: '', count: 1 },
];

export function excalidraw(): Plugin {
  const found = CHANGES.map(() => 0);
  let isUsed = false;
  return {
    name: 'excalidraw',
    apply: 'build',
    enforce: 'pre',
    transform: {
      filter: { id: /@excalidraw\/excalidraw\/dist\/prod\/[^/]*\.js$/u },
      handler(code, id) {
        isUsed = true;
        if (id.endsWith('/subset-shared.chunk.js')) return { code: WHOLE_FONTS, map: null };
        CHANGES.forEach(({ find, replace }, index) => {
          found[index] = (found[index] ?? 0) + (code.match(find)?.length ?? 0);
          code = code.replace(find, replace);
        });
        if (code.includes('editorMenuLabel')) code = `import { editorMenuLabel } from '${MENU_LABEL}';${code}`;
        return { code, map: null };
      },
    },
    // React's directives, such as "use client", have no effect here.
    onLog: (_, { code }) => (code === 'MODULE_LEVEL_DIRECTIVE' ? false : undefined),
    buildEnd(error) {
      const other = CHANGES.filter(({ count }, index) =>
        count === undefined ? found[index] === 0 : found[index] !== count,
      );
      if (error === undefined && isUsed && other.length > 0)
        this.error(
          `This version of Excalidraw is different: adapt ${other.map(({ find }) => String(find)).join(', ')}.`,
        );
    },
  };
}
