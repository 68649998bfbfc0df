// The URLs of the administration's pages.
import { ROOT } from '../../rest/link';

export function sectionLink(section: string, query: Record<string, string> = {}): string {
  const search = new URLSearchParams(query).toString();
  return `${ROOT}admin/${section}${search === '' ? '' : `?${search}`}`;
}

/** The page that shows administrators one meeting. */
export const meetingLink = (meeting: string): string => sectionLink('meetings', { meeting });
