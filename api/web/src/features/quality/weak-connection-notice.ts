// Tells the user when their own connection becomes weak, and what they can do about it.
import type { Meeting } from '@plenary/client';

import type { Notices } from '../../ui/notices.svelte';
import { weakConnectionText } from './en';
import { describeWeakness, kindOf } from './weakness';

const KEY = 'weak-connection';
/** A connection that comes and goes causes one notice in this time. The mark on the user's tile shows the rest. */
const QUIET_MS = 3 * 60_000;

export function noticeWeakConnection(meeting: Meeting, notices: Notices, showDetails: () => void): void {
  let wasWeak = false;
  let shownAt = -Infinity;
  meeting.on('busy', ({ busy }) => busy && notices.dismiss(KEY));
  meeting.on('weakConnections', (weak) => {
    const own = weak.get(meeting.participantId ?? '');
    if (own === undefined) {
      if (wasWeak) notices.dismiss(KEY);
    } else if (!wasWeak && !meeting.isServerBusy && performance.now() - shownAt >= QUIET_MS) {
      shownAt = performance.now();
      const advice = weakConnectionText.advice[kindOf(own)];
      notices.show({ key: KEY, title: describeWeakness(own, undefined), text: advice, run: showDetails });
    }
    wasWeak = own !== undefined;
  });
}
