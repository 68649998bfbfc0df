// The CSV files that the import of users offers for download.
import type { ImportedUser } from '@plenary/client';

import { invitationsText, usersText } from './en-portal';

const { columns } = usersText;
const HEADINGS = [columns.email, columns.name, columns.role];

/** Tells Excel that the file is in UTF-8. */
const BYTE_ORDER_MARK = '\u{feff}';

/** A text that would start a formula in a spreadsheet program gets an apostrophe. */
function cell(text: string): string {
  return `"${(/^[=+\-@]/u.test(text) ? `'${text}` : text).replaceAll('"', '""')}"`;
}

export function csvFile(rows: readonly (readonly string[])[], separator: string): Blob {
  const lines = rows.map((row) => `${row.map(cell).join(separator)}\r\n`);
  return new Blob([BYTE_ORDER_MARK, ...lines], { type: 'text/csv' });
}

export const TEMPLATE = [HEADINGS, invitationsText.import.example];

/** The rows for a mail merge: everyone who has a link. */
export function linkRows(people: readonly ImportedUser[]): string[][] {
  const rows = people.flatMap(({ email, name, user_type: role, link }) =>
    link === null ? [] : [[email, name ?? '', role ?? '', link]],
  );
  return [[...HEADINGS, invitationsText.link], ...rows];
}
