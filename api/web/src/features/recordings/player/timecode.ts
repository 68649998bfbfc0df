/** Formats a time as `1:02:03` or `0:07`. */
export function timecode(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  const two = (value: number): string => String(value).padStart(2, '0');
  const hours = Math.floor(seconds / 3600);
  const minutes = Math.floor(seconds / 60) % 60;
  return `${hours === 0 ? String(minutes) : `${String(hours)}:${two(minutes)}`}:${two(seconds % 60)}`;
}

/**
 * A position on the clock of a recording that begins at `start`. Most begin some milliseconds late, which must not make
 * their times differ from those in lists and files.
 */
export function clockTime(position: number, start: number): string {
  return timecode(Math.max(0, position - Math.floor(start / 1000) * 1000));
}
