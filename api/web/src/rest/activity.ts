// Postpones the idle sign-out. All tabs share one cookie, so they also share the time at which it was renewed.
import type { Api, Meeting } from '@plenary/client';

import { attempt, inBrowser, inTab } from '../storage/store';
import { ignoreFailedRequest } from './errors';
import { linkSession } from './join-link';

const KEY = 'plenary.renewed';
const IN_CALL_MS = 60_000;
/** How often a session without a limit reports. An administrator can set one at any time, of at least five minutes. */
export const UNLIMITED_MS = 3 * 60_000;

/** When a tab last renewed the session, as a `Date.now()` timestamp. 0 if no idle sign-out is known to apply. */
export function renewedAt(): number {
  return Number(inBrowser.get(KEY) ?? 0);
}

/** Renews the session. Returns how many minutes it now lasts, or `null` if it has no idle sign-out. */
export async function reportActivity(api: Api): Promise<number | null> {
  const [sentAt, old] = [Date.now(), api.userToken];
  const { idle_minutes: minutes, token } = await api.request('POST', 'api/auth/activity');
  if (old === undefined) {
    inBrowser.set(KEY, minutes === null ? undefined : String(sentAt));
    return minutes;
  }
  // Only the token of a sign-in expires when idle.
  if (token === null) return null;
  api.userToken = token;
  for (const key of attempt(() => Object.keys(sessionStorage)) ?? []) if (inTab.get(key) === old) inTab.set(key, token);
  return minutes;
}

/** Counts a call as activity, and so the wait for it. People who wait don't get the meeting's settings. */
export function staySignedIn(meeting: Meeting, api: Api): void {
  // The session of a join link has no idle sign-out.
  if (linkSession) return;
  let timer: ReturnType<typeof setInterval> | undefined;
  let quietUntil = 0;
  const report = (): void => {
    if (!api.isSignedIn || !(renewedAt() > 0 || meeting.settings.policy) || Date.now() < quietUntil) return;
    reportActivity(api).then((minutes) => (quietUntil = minutes ? 0 : Date.now() + UNLIMITED_MS), ignoreFailedRequest);
  };
  meeting.on('phase', (phase) => {
    if (phase === 'idle' || phase === 'ended') {
      clearInterval(timer);
      timer = undefined;
    } else if (timer === undefined) {
      timer = setInterval(report, IN_CALL_MS);
      report();
    }
  });
}
