// The time zones that a user can choose from.
import { hasWords, wordsOf } from '../search/words';
import { locale, zone } from '../text/time';

/** Some browsers still identify these zones by former names, which CLDR keeps stable. */
const RENAMED: Partial<Record<string, string>> = {
  'Africa/Asmera': 'Africa/Asmara',
  'America/Coral_Harbour': 'America/Atikokan',
  'America/Godthab': 'America/Nuuk',
  'Asia/Calcutta': 'Asia/Kolkata',
  'Asia/Katmandu': 'Asia/Kathmandu',
  'Asia/Rangoon': 'Asia/Yangon',
  'Asia/Saigon': 'Asia/Ho_Chi_Minh',
  'Atlantic/Faeroe': 'Atlantic/Faroe',
  'Europe/Kiev': 'Europe/Kyiv',
  'Pacific/Enderbury': 'Pacific/Kanton',
  'Pacific/Ponape': 'Pacific/Pohnpei',
  'Pacific/Truk': 'Pacific/Chuuk',
};

export interface ZoneChoice {
  id: string;
  name: string;
  /** Such as "GMT+1 · Central European Time", in the user's language. */
  detail: string;
}

/** Such as "America/New York". */
export const zoneName = (timeZone: string): string => (RENAMED[timeZone] ?? timeZone).replaceAll('_', ' ');

/** Sorted by name. Browsers don't list UTC or a zone's alternative names, so `chosen` may be missing there. */
export function zoneChoices(chosen: string): ZoneChoice[] {
  // Of two ids with the same name, the later one stays.
  const all = [...Intl.supportedValuesOf('timeZone'), 'UTC', zone(), chosen].filter((id) => id !== '');
  const ids = new Map(all.map((id) => [zoneName(id), id]));
  return [...ids]
    .map(([name, id]) => ({ id, name, detail: detailOf(id) }))
    .sort((one, other) => one.name.localeCompare(other.name, 'en'));
}

/** The zones that have all words in their names or their detail. Those come first in whose name the words begin. */
export function matchingZones(choices: readonly ZoneChoice[], search: string): ZoneChoice[] {
  const words = wordsOf(search);
  const rankOf = ({ name }: ZoneChoice): number => {
    const parts = wordsOf(name.replaceAll('/', ' '));
    return words.filter((word) => !parts.some((part) => part.startsWith(word))).length;
  };
  return choices
    .filter(({ id, name, detail }) => hasWords(`${name} ${id} ${detail}`, words))
    .sort((one, other) => rankOf(one) - rankOf(other));
}

function detailOf(timeZone: string): string {
  const written = (timeZoneName: 'shortOffset' | 'longGeneric'): string | undefined => {
    const parts = new Intl.DateTimeFormat(locale, { timeZone, timeZoneName }).formatToParts();
    return parts.find(({ type }) => type === 'timeZoneName')?.value;
  };
  try {
    return [written('shortOffset'), written('longGeneric')].join(' · ');
  } catch {
    // A meeting can have a zone that only the server knows.
    return '';
  }
}
