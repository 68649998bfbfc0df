// Files for spreadsheet programs.

/** How a table is written. */
export interface TableOptions {
  /** An IANA time zone such as `Europe/Berlin`. With one, spreadsheet programs read the times as times. */
  timezone?: string;
  /** Excel expects semicolons in countries with a decimal comma. */
  delimiter?: 'comma' | 'semicolon';
}
