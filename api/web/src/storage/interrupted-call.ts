// Carries a call across a reload of its page.
import type { MeetingPreview } from '@plenary/client';

import { inTab } from './store';

export interface DeviceState {
  micOn: boolean;
  cameraOn: boolean;
  microphoneId: string;
  cameraId: string;
}

export interface InterruptedCall {
  name: string;
  /** Undefined if the user was still waiting to get in. For a second device, it is that of the first one. */
  participant: string | undefined;
  isSecondDevice?: boolean;
  /** Undefined if only a frame's parent has remembered the call. The devices then stay closed. */
  devices: DeviceState | undefined;
}

const KEY = 'plenary.call.';
/** The node keeps our place, and a host's pending mute, for this long. */
const MAX_RELOAD_MS = 30_000;
/** Browsers round their clocks. */
const TOLERANCE_MS = 1000;

/** Call this only as the page unloads, so that a duplicated tab finds nothing. */
export function saveInterruptedCall(meeting: string, call: InterruptedCall | undefined): void {
  if (call) inTab.setJson(KEY + meeting, { call, savedAt: Date.now() });
}

/** Clears the saved call, and returns it if the reload that led to this page has interrupted it. */
export function takeInterruptedCall(meeting: string): InterruptedCall | undefined {
  const [navigation] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[];
  // Browsers can report a restored tab as a reload, but only a real reload begins before the old page unloads.
  return takeRecentCall(meeting, navigation?.type === 'reload' ? performance.now() + TOLERANCE_MS : 0);
}

/** Clears the saved call, and returns it unless it is too old. */
export function takeRecentCall(meeting: string, maxAgeMs = MAX_RELOAD_MS): InterruptedCall | undefined {
  const saved = inTab.getJson(KEY + meeting) as { call: InterruptedCall; savedAt: number } | undefined;
  inTab.set(KEY + meeting, undefined);
  return saved && Math.abs(Date.now() - saved.savedAt) < maxAgeMs ? saved.call : undefined;
}

/** Whether the page may join without a click. It must neither join as someone else, nor start the meeting again. */
export function canResume({ participant, devices }: InterruptedCall, preview: MeetingPreview | undefined): boolean {
  if (preview === undefined || preview.hasEnded || preview.needsPassword || performance.now() > MAX_RELOAD_MS)
    return false;
  const own = preview.participant;
  // A parent could invent a call, so the server has to confirm it.
  if (devices === undefined && (participant === undefined || own?.isInCall !== true)) return false;
  return participant === undefined || (preview.isLive && own?.id === participant && own.wasRemoved !== true);
}
