// Searches a room's recordings. They can belong to different meetings, and each link's token is for one recording.
import { Api, StoredRecordings } from '@plenary/client';

import { meetingIdIn, ROOT, shareTokenIn } from '../../rest/link';
import type { RoomRecording } from './launch';

type Search = StoredRecordings['search'];

/** The number of recordings that are searched simultaneously, for one page of results. */
const PAGE_SIZE = 10;

function searchOne({ id, url }: RoomRecording, words: string): ReturnType<Search> {
  const api = new Api(ROOT, { userToken: shareTokenIn(new URL(url).hash) ?? '' });
  return new StoredRecordings(api, meetingIdIn(url) ?? '').search(words, { recording: id });
}

/** The cursor is an index into `recordings`. */
export async function searchRoom(
  recordings: readonly RoomRecording[],
  words: string,
  cursor = '0',
): ReturnType<Search> {
  const [start, end] = [Number(cursor), Number(cursor) + PAGE_SIZE];
  const pages = await Promise.all(
    recordings.slice(start, end).map((one) => searchOne(one, words).catch(() => undefined)),
  );
  return {
    items: pages.flatMap((page) => page?.items ?? []),
    next: end < recordings.length ? String(end) : undefined,
    isIncomplete: pages.some((page) => page === undefined || page.isIncomplete),
  };
}
