import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { FakeTrack } from '../testing/fake-track';
import { MUTE_DELAY_MS, watchSystemMute } from './system-mute';

let page: EventTarget & { hidden: boolean };

beforeEach(() => {
  vi.useFakeTimers();
  page = Object.assign(new EventTarget(), { hidden: false });
  vi.stubGlobal('document', page);
});
afterEach(() => void vi.unstubAllGlobals());

function watch(track: FakeTrack): { log: unknown[]; stop: () => void } {
  const log: unknown[] = [];
  const stop = watchSystemMute(
    track.asTrack(),
    (isMuted) => log.push(isMuted),
    () => log.push('reopen'),
  );
  return { log, stop };
}

function setHidden(hidden: boolean): void {
  page.hidden = hidden;
  page.dispatchEvent(new Event('visibilitychange'));
}

it('ignores a short mute, and reports a long one and its end', () => {
  const track = new FakeTrack('video');
  const { log } = watch(track);
  for (const duration of [MUTE_DELAY_MS - 1, MUTE_DELAY_MS - 1, MUTE_DELAY_MS]) {
    expect(log).toEqual([]);
    track.muteBySystem(true);
    vi.advanceTimersByTime(duration);
    track.muteBySystem(false);
  }
  expect(log).toEqual([true, false]);
});

it('reports a track that starts muted, and asks to reopen it once for each return to the page', () => {
  const track = new FakeTrack('audio');
  track.muteBySystem(true);
  const { log } = watch(track);
  vi.advanceTimersByTime(10 * MUTE_DELAY_MS);
  expect(log).toEqual([true]);
  for (const hidden of [true, false, true, false, true]) {
    setHidden(hidden);
    vi.advanceTimersByTime(10 * MUTE_DELAY_MS);
  }
  expect(log).toEqual([true, 'reopen', 'reopen']);
});

it('does not reopen a device that the system unmutes soon after the return', () => {
  const track = new FakeTrack('audio');
  const { log } = watch(track);
  setHidden(true);
  track.muteBySystem(true);
  vi.advanceTimersByTime(MUTE_DELAY_MS);
  setHidden(false);
  track.muteBySystem(false);
  vi.advanceTimersByTime(MUTE_DELAY_MS);
  expect(log).toEqual([true, false]);
});

it('reports nothing once it is stopped', () => {
  const track = new FakeTrack('audio');
  const { log, stop } = watch(track);
  track.muteBySystem(true);
  stop();
  setHidden(false);
  vi.advanceTimersByTime(MUTE_DELAY_MS);
  expect(log).toEqual([]);
});
