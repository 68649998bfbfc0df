import type { TableOptions } from '@plenary/client';

import { zone } from '../text/time';

/** CSV options for the user's spreadsheet program: local times, and semicolons in locales with a decimal comma. */
export function tableOptions(locale: string = navigator.language): Required<TableOptions> {
  const hasDecimalComma = new Intl.NumberFormat(locale).format(1.5).includes(',');
  return {
    timezone: zone(),
    delimiter: hasDecimalComma ? 'semicolon' : 'comma',
  };
}

/** The query string of a CSV export, with the user's table options. */
export function exportQuery(parameters: Record<string, string> = {}): string {
  return new URLSearchParams({ ...parameters, ...tableOptions() }).toString();
}
