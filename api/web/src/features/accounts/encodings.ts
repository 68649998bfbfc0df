// The encodings that an administrator can choose for an imported file.
import { formatterFor } from '../../text/format';
import { translation } from '../../text/translation';

/** The code pages in which spreadsheet programs save CSV, each with languages by which people recognise it. */
const LANGUAGES: Record<string, string[]> = {
  'windows-1252': ['de', 'es', 'fr', 'pt'],
  macintosh: ['de', 'es', 'fr', 'pt'],
  'windows-1250': ['pl', 'cs', 'hu', 'ro'],
  'windows-1251': ['ru', 'uk', 'bg'],
  'windows-1253': ['el'],
  'windows-1254': ['tr'],
  'windows-1255': ['he'],
  'windows-1256': ['ar', 'fa'],
  'windows-1257': ['et', 'lv', 'lt'],
  'windows-1258': ['vi'],
  'windows-874': ['th'],
  Shift_JIS: ['ja'],
  GBK: ['zh-Hans'],
  Big5: ['zh-Hant'],
  'EUC-KR': ['ko'],
};

export const ENCODINGS = ['UTF-8', ...Object.keys(LANGUAGES)];

export function encodingLabel(encoding: string): string {
  const { languageName, list } = formatterFor(translation?.language ?? 'en');
  const languages = LANGUAGES[encoding]?.map((tag) => languageName(tag));
  return languages === undefined ? encoding : `${encoding}: ${list(languages)}`;
}
