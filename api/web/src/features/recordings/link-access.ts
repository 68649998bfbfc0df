// Access to shared recordings by the token of a link: that of a share, or of an email invitation.
import { type Api, StoredRecordings } from '@plenary/client';

/**
 * The first client that can play the recording, or any of the meeting's recordings if none is named. If no client can,
 * it is the first one, whose request then says why.
 */
export async function firstWithAccess<A extends Api>(
  apis: readonly [A, ...A[]],
  meeting: string,
  recording: string | undefined,
): Promise<A> {
  if (apis.length === 1) return apis[0];
  for (const api of apis) {
    const list = await new StoredRecordings(api, meeting).list({ compose: false }).catch(() => []);
    if (list.some(({ id }) => recording === undefined || id === recording)) return api;
  }
  return apis[0];
}
