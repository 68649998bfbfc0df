// The formatting that English texts use.
import { formatterFor } from './format.ts';

export const { anyOf, day, languageName, list, number, percent, plural, size, time } = formatterFor('en');

/** A number with its noun, such as "2 files". */
export const counted = (count: number, one: string, other = `${one}s`): string =>
  `${number(count)} ${plural(count, { one, other })}`;

export const people = (count: number): string => counted(count, 'person', 'people');
