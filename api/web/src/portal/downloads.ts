// The names and the format of the recap's downloads.
import type { Period, TableOptions } from '@plenary/client';

import { zone } from '../text/time';
import { saveFile } from '../ui/save-file';
import { tableOptions } from '../ui/table-options';

/** Saves a file. `request` gets the options for the reader's time zone and spreadsheet program. */
export type Save = (name: string, request: (options: TableOptions) => Promise<Blob>) => Promise<void>;

/** Saves files under names such as `Algebra 2027-01-04 attendance.csv`. */
export function saverFor(meetingName: string, period: Period): Save {
  return async (name, request) => {
    // Swedish dates have the format of ISO 8601.
    const day = new Date(period.started_at).toLocaleDateString('sv', { timeZone: zone() });
    saveFile(await request(tableOptions()), `${meetingName} ${day} ${name}`);
  };
}
