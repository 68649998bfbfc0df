// Checks each file in `languages/`. To check one: npx vitest run src/text/translations -t 'language de:'
import { describe, expect, it } from 'vitest';

import { en } from './en';
import enMail from './en-mail.json';
import { enPortal } from './en-portal';
import { formatterFor } from './format';
import { availableLanguages, fileOf } from './translation';
import { TranslationCheck } from './translation-check';

const FILES = import.meta.glob<Record<string, unknown>>('./languages/*.ts');
const PARTS = [
  ['call', en],
  ['portal', enPortal],
  ['mail', enMail],
] as const;

const check = new TranslationCheck();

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

describe.each(availableLanguages.filter((language) => language !== 'en'))('language %s:', (language) => {
  watchPlurals(language);

  it.each(PARTS)('has all texts of the %s', async (part, english) => {
    const file = await FILES[fileOf(language)]?.();
    const problems = check.problemsOf(language, part, english, file?.[part] ?? {});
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
