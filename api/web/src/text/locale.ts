// What follows from a BCP 47 language tag.

/** The scripts of living languages that run from right to left (ISO 15924). */
const RIGHT_TO_LEFT = ['Adlm', 'Arab', 'Hebr', 'Nkoo', 'Rohg', 'Syrc', 'Thaa'];

/** The language and the script that a tag implies, such as `zh-Hant` for `zh-TW`. */
function writingOf(tag: string): string {
  try {
    const { language, script = '' } = new Intl.Locale(tag).maximize();
    return `${language}-${script}`;
  } catch {
    // Some browsers on Linux report a malformed tag, such as `en-US@posix`.
    return '';
  }
}

export function directionOf(language: string): 'ltr' | 'rtl' {
  return RIGHT_TO_LEFT.includes(writingOf(language).slice(-4)) ? 'rtl' : 'ltr';
}

/** The locale for `Intl`: the browser's regional variant of a language, such as `de-CH`, if it has the same script. */
export function localeOf(language: string, preferred = globalThis.navigator?.languages ?? []): string {
  const regional = preferred.find((tag) => writingOf(tag) === writingOf(language)) ?? language;
  // Some regions default to another calendar, but date fields and recurrence rules are always Gregorian.
  return new Intl.Locale(regional, { calendar: 'gregory' }).toString();
}

/** A language's name in that language, such as "Deutsch". */
export function ownName(language: string): string {
  const name = new Intl.DisplayNames(language, { type: 'language' }).of(language) ?? language;
  return name.charAt(0).toLocaleUpperCase(language) + name.slice(1);
}
