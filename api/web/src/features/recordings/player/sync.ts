// Keeps a silent video at the time of the sound. Times are milliseconds in the video's file.

/** `HTMLMediaElement.readyState`. */
export const HAVE_METADATA = 1;
const HAVE_FUTURE_DATA = 3;

/**
 * Drift below `SYNC_MS` is ignored. A video that is more than `WAIT_MS` ahead waits, and one that is more than
 * `JUMP_MS` behind seeks. In between, the playback rate is adjusted, which nobody can hear.
 */
const [SYNC_MS, WAIT_MS, JUMP_MS] = [15, 80, 300];
/** The time in which the rate would remove the drift. It is a few ticks, because Firefox's times are up to 40 ms old. */
const SLEW_MS = 250;
/** The sound goes on while a video seeks, so it aims ahead: by twice as much each time that this was not enough. */
const [FIRST_LEAD_MS, MAX_LEAD_MS] = [250, 4000];

const leads = new WeakMap<HTMLMediaElement, number>();

/** A still screen's file ends early. Its last frame stays. */
const within = ({ duration }: HTMLMediaElement, time: number): number =>
  Number.isFinite(duration) ? Math.min(time, duration * 1000) : time;

const aheadOf = (video: HTMLMediaElement, time: number): number => video.currentTime * 1000 - within(video, time);

const canSeek = (video: HTMLMediaElement): boolean => video.readyState >= HAVE_METADATA && !video.seeking;

export const hasData = (element: HTMLMediaElement): boolean =>
  !element.seeking && (element.readyState >= HAVE_FUTURE_DATA || element.ended);

export const isReadyAt = (video: HTMLMediaElement, time: number): boolean =>
  hasData(video) && Math.abs(aheadOf(video, time)) <= JUMP_MS;

/** iOS loads only metadata until `play()` is called. Without data, the element can't run ahead. */
export const needsStart = (element: HTMLMediaElement): boolean => !element.seeking && !hasData(element);

export function setPlaying(element: HTMLMediaElement, plays: boolean): void {
  if (!plays && !element.paused) element.pause();
  // A refusal leaves the element paused, and its `error` event reports all other failures.
  if (plays && element.paused && !element.ended) element.play().catch(() => undefined);
}

/** Holds a video at a time. With `loads`, it is about to be played. */
export function rest(video: HTMLMediaElement, time: number, loads: boolean): void {
  leads.delete(video);
  const isOff = Math.abs(aheadOf(video, time)) > (loads ? WAIT_MS : SYNC_MS);
  if (isOff && canSeek(video)) video.currentTime = within(video, time) / 1000;
  setPlaying(video, loads && needsStart(video));
}

/** Plays a video along with sound that is at `time` and runs at `speed`. */
export function follow(video: HTMLMediaElement, time: number, speed: number): void {
  const [ahead, lead] = [aheadOf(video, time), leads.get(video) ?? 0];
  if (canSeek(video) && (ahead < -JUMP_MS * speed || ahead > (lead + JUMP_MS) * speed)) {
    const next = Math.min(MAX_LEAD_MS, Math.max(FIRST_LEAD_MS, 2 * lead));
    leads.set(video, next);
    video.currentTime = within(video, time + next * speed) / 1000;
  }
  if (video.seeking || aheadOf(video, time) > WAIT_MS * speed) return setPlaying(video, needsStart(video));
  const isInSync = Math.abs(ahead) <= SYNC_MS;
  if (isInSync && hasData(video)) leads.delete(video);
  const rate = isInSync ? speed : Math.min(2 * speed, Math.max(speed / 2, speed - ahead / SLEW_MS));
  if (video.playbackRate !== rate) video.playbackRate = rate;
  setPlaying(video, true);
}
