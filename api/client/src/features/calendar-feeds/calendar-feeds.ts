// The signed-in user's calendar feed: a secret URL from which calendar applications read their meetings.
import type { Api } from '../../rest/api';
import type { CalendarFeed, CreatedCalendarFeed } from '../../rest/generated';

const PATH = 'api/me/calendar';

export async function calendarFeed(api: Api): Promise<CalendarFeed> {
  return api.request('GET', PATH);
}

/** Creates the feed, or replaces its URL. The URL can't be read again later. */
export async function createCalendarFeed(api: Api): Promise<CreatedCalendarFeed> {
  return api.request('POST', PATH);
}

export async function deleteCalendarFeed(api: Api): Promise<void> {
  await api.request('DELETE', PATH);
}
