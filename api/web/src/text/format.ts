// Locale-aware formatting of numbers, lists, dates and plurals.
import { directionOf, localeOf } from './locale.ts';

/** A text's plural forms by category, such as `one` and `other` in English (CLDR plural rules). */
export type PluralForms = Partial<Record<Intl.LDMLPluralRule, string>> & { other: string };

export interface Formatter {
  number(value: number): string;
  /** A value from 0 to 100, such as "12.5%". */
  percent(value: number): string;
  /** An amount in one of `Intl`'s units, such as "5 min" for `minute`. */
  unit(value: number, unit: string): string;
  /** A list, such as "a, b, c". */
  list(items: readonly string[]): string;
  /** A list of alternatives, such as "a, b, or c". */
  anyOf(items: readonly string[]): string;
  /** The form that goes with `count`. */
  plural(count: number, forms: PluralForms): string;
  /** The time of day, such as "10:05 AM". */
  time(at: Date): string;
  /** A date, such as "Monday, January 5". */
  day(at: Date): string;
  /** A file size, such as "1.5 MB". */
  size(bytes: number): string;
  /** The name of a language, or its tag if the browser doesn't know it. */
  languageName(tag: string): string;
  /** Keeps a value from reordering a right-to-left sentence around it (UAX #9 §2.4). Lists isolate their items. */
  isolate(value: string): string;
}

/** Formatters by language. They are cached because every text file needs one, and creating one takes 0.1 s. */
const formatters = new Map<string, Formatter>();

/** Creates a value on first use. */
function lazy<T>(create: () => T): () => T {
  let created: T | undefined;
  return () => (created ??= create());
}

/** `language` is a BCP 47 tag. The formatter follows the browser's regional variant of it. */
export function formatterFor(language: string): Formatter {
  const formatter = formatters.get(language) ?? createFormatter(localeOf(language));
  formatters.set(language, formatter);
  return formatter;
}

function createFormatter(locale: string): Formatter {
  const numbers = lazy(() => new Intl.NumberFormat(locale));
  const percents = lazy(() => new Intl.NumberFormat(locale, { style: 'percent', maximumFractionDigits: 1 }));
  const lists = lazy(() => new Intl.ListFormat(locale, { style: 'narrow' }));
  const rules = lazy(() => new Intl.PluralRules(locale));
  const times = lazy(() => new Intl.DateTimeFormat(locale, { hour: 'numeric', minute: '2-digit' }));
  const units = ['byte', 'kilobyte', 'megabyte', 'gigabyte'] as const;
  const sizes = lazy(() =>
    units.map(
      (unit, place) =>
        new Intl.NumberFormat(locale, {
          style: 'unit',
          unit,
          unitDisplay: place === 0 ? 'long' : 'short',
          maximumFractionDigits: 1,
        }),
    ),
  );
  const days = lazy(() => new Intl.DateTimeFormat(locale, { weekday: 'long', month: 'long', day: 'numeric' }));
  const isRightToLeft = directionOf(locale) === 'rtl';
  const isolate = (value: string): string => (isRightToLeft ? `\u2068${value}\u2069` : value);
  return {
    number: (value) => numbers().format(value),
    percent: (value) => percents().format(value / 100),
    unit: (value, unit) => value.toLocaleString(locale, { style: 'unit', unit }),
    list: (items) => lists().format(items.map(isolate)),
    anyOf: (items) => new Intl.ListFormat(locale, { type: 'disjunction' }).format(items.map(isolate)),
    plural: (count, forms) => forms[rules().select(count)] ?? forms.other,
    time: (at) => times().format(at),
    day: (at) => days().format(at),
    size: (bytes) => {
      // A size that would round up to 1000 uses the next unit.
      const place = Math.min(units.length - 1, Math.max(0, Math.floor(Math.log10(bytes * 1.0001) / 3)));
      return sizes()[place]?.format(bytes / 1000 ** place) ?? '';
    },
    languageName: (tag) => new Intl.DisplayNames(locale, { type: 'language' }).of(tag) ?? tag,
    isolate,
  };
}
