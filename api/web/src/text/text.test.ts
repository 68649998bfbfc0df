import { parse, type AST } from 'svelte/compiler';
import { describe, expect, it } from 'vitest';

import { hostsText } from '../features/moderation/en';
import { en } from './en';
import { formatterFor } from './format';
import { directionOf, localeOf } from './locale';
import { chooseLanguage } from './translation';

const SOURCES = import.meta.glob<string>(
  ['../**/*.{svelte,ts}', '!../**/*.test.ts', '!../testing/**', '!./**/*.ts', '!../**/en{,-*}.ts'],
  {
    query: '?raw',
    import: 'default',
    eager: true,
  },
);

/** Attributes whose values people see or hear. */
const SPOKEN = [
  'alt',
  'aria-description',
  'aria-label',
  'aria-placeholder',
  'aria-roledescription',
  'aria-valuetext',
  'label',
  'placeholder',
  'title',
];

/**
 * Matches text that starts with a capitalised word, like a sentence or label. Messages for developers start in lower
 * case.
 */
const PROSE = /^\s*\p{Lu}(?:[\p{Ll}'’]+(?:[\s.,:;!?…]|$)|\s)/u;
/** Values that match `PROSE` but are not user-facing text. */
const NO_PROSE = [
  'Backspace',
  'Bearer ',
  'Control',
  'Delete',
  'Enter',
  'Escape',
  'Files',
  'Meta',
  'Space',
  'Span',
  'Tab',
  // The names of learning platforms are the same in all languages.
  ...['Canvas', 'Greenlight', 'Moodle', 'Nextcloud'],
];

type Node = Record<string, unknown> & { type?: string };

/** The visible texts in a syntax tree of Svelte or TypeScript. */
function visibleTexts(node: unknown, attribute?: string): string[] {
  if (Array.isArray(node)) return node.flatMap((one) => visibleTexts(one, attribute));
  if (typeof node !== 'object' || node === null) return [];
  const { type, ...rest } = node as Node;
  const found = (text: unknown, is: RegExp): string[] =>
    typeof text === 'string' && is.test(text) && !NO_PROSE.includes(text) ? [text.trim()] : [];
  switch (type) {
    case 'Text':
      return attribute === undefined || SPOKEN.includes(attribute) ? found(rest['data'], /\p{L}/u) : [];
    case 'Literal':
      return found(rest['value'], PROSE);
    case 'TemplateElement':
      return found((rest['value'] as { cooked: string }).cooked, PROSE);
    case 'Attribute':
    case 'StyleDirective':
      return visibleTexts(rest['value'], rest['name'] as string);
    case 'TSLiteralType':
    case 'StyleSheet':
    case 'Comment':
      return [];
    default:
      return Object.values(rest).flatMap((value) => visibleTexts(value, attribute));
  }
}

function textsIn(path: string, source: string): string[] {
  const component = path.endsWith('.svelte') ? source : `<script lang="ts">${source}</script>`;
  const { fragment, instance, module }: AST.Root = parse(component, { modern: true });
  return visibleTexts([fragment, instance?.content, module?.content]);
}

describe('visible texts stand in the message catalogue', () => {
  it.each(Object.entries(SOURCES))('%s', (path, source) => expect(textsIn(path, source)).toEqual([]));

  it('finds those that do not', () => {
    const component = `<script lang="ts">const a = b ? 'Join' : \`Hello \${name}\`;</script>
      <p title="here" class="Big" aria-label={on ? 'Turn off' : 'x'}>some text {'Don’t'}</p>`;
    expect(textsIn('a.svelte', component).sort()).toEqual(['Don’t', 'Hello', 'Join', 'Turn off', 'here', 'some text']);
    expect(textsIn('a.ts', `throw new Error('not for people'); export const a = { cause: 'No camera.' };`)).toEqual([
      'No camera.',
    ]);
  });
});

it('chooses the first preferred language that there is', () => {
  expect(chooseLanguage(['fr-CA', 'de-AT', 'en'], ['en', 'de'])).toBe('de');
  expect(chooseLanguage(['pt-BR'], ['en', 'pt', 'pt-BR'])).toBe('pt-BR');
  expect(chooseLanguage(['fr'], ['en'])).toBe('en');
});

it("formats as in the browser's region, if that has the same script", () => {
  const region = (language: string, ...preferred: string[]): string =>
    new Intl.Locale(localeOf(language, preferred)).baseName;
  expect(region('de', 'en-US@posix', 'fr-CH', 'de-CH', 'de')).toBe('de-CH');
  expect(region('zh', 'zh-TW')).toBe('zh');
  expect(region('pt', 'en-GB')).toBe('pt');
});

it('isolates names only in languages that run from right to left', () => {
  expect(['ar', 'he', 'en', 'ja'].map(directionOf)).toEqual(['rtl', 'rtl', 'ltr', 'ltr']);
  expect(formatterFor('ar').list(['Ada (IT)'])).toBe('\u2068Ada (IT)\u2069');
  expect(formatterFor('en').list(['Ada', 'Bob', 'Cyd'])).toBe('Ada, Bob, Cyd');
  expect(formatterFor('zh').list(['Ada', 'Bob'])).toBe('Ada、Bob');
});

it('counts people as English does', () => {
  expect(en.call.count(1, 0)).toBe('1 person in the meeting');
  expect(en.call.count(1200, 3)).toBe('1,200 people in the meeting, 3 watching');
  expect([1, 2, 3].map((others) => hostsText.wantsToJoin('Bob', others - 1))).toEqual([
    'Bob wants to join.',
    'Bob and 1 other want to join.',
    'Bob and 2 others want to join.',
  ]);
});
