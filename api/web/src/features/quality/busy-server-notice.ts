// Tells the user when the server reduces their video, so that they don't blame their own connection.
import type { Meeting } from '@plenary/client';

import type { Notices } from '../../ui/notices.svelte';
import { statisticsText } from './en';

/** The user can do nothing about it, so the notice is repeated only after this long without overload. */
const QUIET_MS = 10 * 60_000;

export function noticeBusyServer(meeting: Meeting, notices: Notices): void {
  let changedAt = -Infinity;
  meeting.on('busy', ({ busy }) => {
    const { title, advice } = statisticsText.verdicts.serverBusy;
    if (busy && performance.now() - changedAt >= QUIET_MS) notices.show({ key: 'server-busy', title, text: advice });
    if (busy || changedAt > -Infinity) changedAt = performance.now();
  });
}
