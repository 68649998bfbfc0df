// Checks each file in `languages/`. Missing texts fail only the full run. To check one language:
// FULL_TESTS=yes npx vitest run src/text/translations -t 'language de:'
import { describe, expect, it } from 'vitest';

import { placeOf, TranslationCheck } from '../testing/translation-check';
import { en } from './en';
import enMail from './en-mail.json';
import { enPortal } from './en-portal';
import { formatterFor } from './format';
import { availableLanguages, fileOf, needsPortal, withFallback } from './translation';

const FILES = import.meta.glob<Record<string, unknown>>('./languages/*.ts');
const OF_FEATURES = import.meta.glob<Record<string, Group>>(
  '../{features,pages}/*/en{,-portal,-errors,-audit,-live,-editor}.ts',
  {
    eager: true,
  },
);
const IS_FULL_RUN = import.meta.env['FULL_TESTS'] === 'yes';

interface Group {
  [key: string]: Group;
}

/** All English texts, arranged like a language's file. */
const english = { call: { ...en }, portal: { ...enPortal } } as unknown as Group;
for (const [file, exports] of Object.entries(OF_FEATURES))
  for (const [name, texts] of Object.entries(exports)) {
    const keys = placeOf(file, name).split('.');
    const group = keys.reduce((outer, key) => (outer[key] = { ...outer[key] }), english);
    Object.assign(group, texts);
  }

const PARTS = Object.entries({ ...english, mail: enMail });

const check = new TranslationCheck(['./en.ts', './en-portal.ts', ...Object.keys(OF_FEATURES)]);

/** Shows the check each plural of a language. A language's file must be imported after this. */
function watchPlurals(language: string): void {
  const formatter = formatterFor(language);
  const { plural } = formatter;
  formatter.plural = (count, forms) => {
    check.checkPlural(forms);
    return plural(count, forms);
  };
}

it('has all languages of the product', () => {
  expect(availableLanguages).toEqual(expect.arrayContaining(['ar', 'de', 'es', 'fr', 'ja', 'pt', 'zh']));
});

it('gives each group of texts a key of its own, which matches the name of its export', () => {
  const sources = import.meta.glob<string>('../{features,pages}/*/en{,-portal}.ts', {
    eager: true,
    query: '?raw',
    import: 'default',
  });
  const groups = [
    ...Object.values(sources)
      .join('')
      .matchAll(/^export const (\w+) = (?:translated\('(\w+)')?/gmu),
  ];
  expect(groups.map(([, name]) => name)).toEqual(groups.map(([, , key]) => `${key}Text`));
  // `translated` looks a key up in both parts.
  const keys = [...Object.keys({ ...en, ...enPortal }), ...groups.map(([, , key]) => key)];
  expect(keys).toEqual([...new Set(keys)]);
});

it("loads the portal's texts only for its pages", () => {
  const paths = ['/', '/video/', '/m/kfm-trqa-wdx', '/m/meeting_1/recap', '/m/meeting_1/recap/', '/login', '/invite/'];
  expect(paths.filter((path) => !needsPortal(path, false))).toEqual(['/', '/video/', '/m/kfm-trqa-wdx']);
  expect(paths.filter((path) => !needsPortal(path, true))).toEqual(['/m/kfm-trqa-wdx']);
});

it('falls back to English for each missing key', () => {
  const original = { title: 'Polls', form: { add: 'Add', hint: 'Ask' }, steps: ['one', 'two'] };
  expect(withFallback({ form: { add: 'Neu' }, steps: ['eins'] }, original)).toEqual({
    title: 'Polls',
    form: { add: 'Neu', hint: 'Ask' },
    steps: ['eins'],
  });
  expect(withFallback(undefined, original)).toBe(original);
});

describe.each(availableLanguages.filter((language) => language !== 'en'))('language %s:', (language) => {
  watchPlurals(language);

  it.each(PARTS)('has correct texts for the %s', async (part, english) => {
    const file = await FILES[fileOf(language)]?.();
    const problems = check
      .problemsOf(language, part, english, file?.[part] ?? {})
      .filter((problem) => IS_FULL_RUN || !problem.endsWith(': missing'));
    if (problems.length > 0) expect.fail(problems.join('\n'));
  });

  it('says whether a machine translated it', async () => {
    expect((await FILES[fileOf(language)]?.())?.['isMachineTranslated']).toBeTypeOf('boolean');
  });
});

describe('the check', () => {
  const problemsWith = (language: string, change: object): string[] =>
    check.problemsOf(language, 'call', en, { ...en, ...change });

  it.each(PARTS)('can call all English texts of the %s', (part, english) =>
    expect(check.problemsOf('en', part, english, english)).toEqual([]),
  );

  it('finds missing and extra keys', () => {
    expect(problemsWith('de', { app: { ...en.app, home: undefined, house: 'Haus' } })).toEqual([
      'call.app.home: missing',
      'call.app.house: not in English',
    ]);
  });

  it('finds dropped parameters and wordings', () => {
    const app = { ...en.app, pageTitle: (page: string) => page, withCount: (title: string) => title };
    const landing = { ...en.landing, meetingName: (host: string) => `Meeting von ${host}` };
    expect(problemsWith('de', { app, landing })).toEqual([
      'call.app.pageTitle: drops the parameter "product"',
      'call.app.withCount: drops the parameter "count"',
      'call.landing.meetingName: needs another wording when "host" is empty',
    ]);
    expect(check.problemsOf('de', 'mail', enMail, { ...enMail, code: 'Code: {kode}' })).toEqual([
      'mail.code: must have exactly these placeholders: {code}',
    ]);
  });

  it('accepts a dual without its number, and finds missing plural forms and names that are not isolated', () => {
    const withCount = (title: string, count: number): string => {
      check.checkPlural({ one: '', two: '', other: '' });
      return count === 2 ? `two of ${title}` : `${String(count)} of ${title}`;
    };
    expect(problemsWith('ar', { app: { ...en.app, withCount } }).filter((one) => one.includes('.withCount'))).toEqual([
      'call.app.withCount: a plural lacks the forms zero, few, many',
      'call.app.withCount: needs isolate(title)',
    ]);
  });
});
