// Where playback begins: at the time in the page's link, or where the viewer stopped in this browser.
import { shareTokenIn } from '../../../rest/link';
import { inBrowser } from '../../../storage/store';

const KEY = 'plenary.positions';
/** The number of recordings whose positions are kept: about a term's lectures. */
const MAX_KEPT = 200;

/** Recordings and their positions, the most recently played first. */
function kept(): [recording: string, position: number][] {
  const list = inBrowser.getJson(KEY);
  return Array.isArray(list) ? list.filter((one) => Array.isArray(one) && Number.isFinite(one[1])) : [];
}

export function startPosition(recording: string): number | undefined {
  const seconds = Number.parseFloat(new URLSearchParams(location.search).get('t') ?? '');
  return seconds >= 0 ? Math.round(seconds * 1000) : kept().find(([id]) => id === recording)?.[1];
}

/** Undefined forgets the position. */
export function savePosition(recording: string, position: number | undefined): void {
  const own = position === undefined ? [] : [[recording, Math.round(position)]];
  inBrowser.setJson(KEY, [...own, ...kept().filter(([id]) => id !== recording)].slice(0, MAX_KEPT));
  // A reload would go back to the link's time.
  const url = new URL(location.href);
  if (!url.searchParams.has('t')) return;
  url.searchParams.delete('t');
  history.replaceState(history.state, '', url.href);
}

/** The fragment of a share's or platform's link. Other fragments are personal, and must not be passed on. */
export function shareFragment(): string {
  const token = shareTokenIn(location.hash);
  return token === undefined ? '' : `#share=${token}`;
}

/** Rounds up, so that a link to the start of a chapter doesn't show the one before. */
export function linkToMoment(position: number, fragment: string): string {
  return `${location.origin}${location.pathname}?t=${String(Math.ceil(position / 100) / 10)}${fragment}`;
}
