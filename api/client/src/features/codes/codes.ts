// Short meeting codes and personal rooms. Every request throws an `ApiError` when the server refuses.
import type { Api } from '../../rest/api';
import type { CodeTarget, PersonalRoom } from '../../rest/generated';

/** Reads a code in any letter case and with any separators. Returns its usual spelling, such as `kfm-trqa-wdx`. */
export function parseCode(typed: string): string | undefined {
  const letters = typed
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]/gu, '');
  return /^([a-z]{3})([a-z]{4})([a-z]{3})$/u.exec(letters)?.slice(1).join('-');
}

/** Finds the meeting or personal room of a code. Needs no token. Wrong codes are rate-limited. */
export async function resolveCode(api: Api, code: string): Promise<CodeTarget> {
  return api.request('GET', `api/codes/${encodeURIComponent(code)}`);
}

/** Returns the user's personal room. The first call creates it. */
export async function personalRoom(api: Api): Promise<PersonalRoom> {
  return api.request('POST', 'api/me/room');
}

/** Begins a visit to the user's personal room, unless one is in progress. `meeting_id` is the meeting to join. */
export async function openPersonalRoom(api: Api): Promise<PersonalRoom> {
  return api.request('POST', 'api/me/room/open');
}

/** Deletes the user's personal room. Its link stops working, and the next room has another one. */
export async function deletePersonalRoom(api: Api): Promise<void> {
  await api.request('DELETE', 'api/me/room');
}
