// The requests of an LTI launch and its room (`api/src/transports/lti.rs`). Each tab has its own launch.
import { ApiError } from '@plenary/client';

import { ROOT } from '../../rest/link';
import { inTab, isFramed } from '../../storage/store';

export interface RoomRecording {
  id: string;
  title: string | null;
  started_at: string;
  duration_seconds: number;
  breakout_room: string | null;
  published: boolean;
  url: string;
}

export interface Room {
  campus_id: string;
  title: string | null;
  name: string | null;
  is_instructor: boolean;
  /** The roles that the platform has sent, unless the user is an instructor. */
  roles?: string[];
  return_url?: string | null;
  is_running: boolean;
  recordings: RoomRecording[];
}

/** Holds the token of the launch in progress, and then that of its room. */
const TOKEN = 'plenary.lti';
/** The server's page at `/lti/launch` stores the platform's form here. */
const RESPONSE = 'plenary.lti-response';
const TIMEOUT_MS = 30_000;

interface Finished {
  token?: string;
  selection?: { title: string | null };
}

/**
 * A frame may have no storage, and else shares it with the page's other frames. So it keeps a launch in progress in its
 * name, which outlasts the way to the platform and back, and a finished one in its history entry.
 */
const IN_NAME = '|plenary.lti|';
const inName = (): (string | undefined)[] => window.name.split(IN_NAME)[1]?.split('|') ?? [];
const finished = (): Finished => (history.state as Finished | null) ?? {};

export const launchToken = (): string => (isFramed ? (inName()[0] ?? finished().token) : inTab.get(TOKEN)) ?? '';

/** Keeps the token of a launch in progress, and drops any earlier response. */
function keep(token: string | undefined): void {
  if (isFramed) window.name = `${window.name.split(IN_NAME)[0] ?? ''}${token === undefined ? '' : IN_NAME + token}`;
  else {
    inTab.set(TOKEN, token);
    inTab.set(RESPONSE, undefined);
  }
}

async function request<Data>(name: string, fields?: string | Record<string, string>): Promise<Data> {
  const response = await fetch(`${ROOT}lti/${name}`, {
    headers: { authorization: `Bearer ${launchToken()}` },
    signal: AbortSignal.timeout(TIMEOUT_MS),
    ...(fields !== undefined && { method: 'POST', body: new URLSearchParams(fields) }),
  }).catch(() => undefined);
  const reply = (await response?.json().catch(() => undefined)) as
    { data: Data; code: string; message: string } | undefined;
  if (response === undefined || reply === undefined)
    throw new ApiError(0, 'UNREACHABLE', 'no response from the server');
  if (!response.ok) throw new ApiError(response.status, reply.code, reply.message);
  return reply.data;
}

/** Whether only a new launch can help. */
export function isRefusal(error: unknown): error is ApiError {
  return error instanceof ApiError && [400, 401, 403].includes(error.status);
}

/** Answers a platform's login request. Returns the URL at which the platform continues. */
export async function startLaunch(query: string): Promise<string> {
  // The previous launch may be somebody else's, and must not outlive a refusal of this one.
  keep(undefined);
  const { url, token } = await request<{ url: string; token: string }>('start', query);
  keep(token);
  return url;
}

/** Finishes the launch if the platform has just responded. Returns a selection if the user is to choose a link. */
export async function finishLaunch(): Promise<{ title: string | null } | undefined> {
  const response = isFramed ? inName()[1] : inTab.get(RESPONSE);
  if (response === undefined) return finished().selection;
  // A frame has finished the launch for the window that it has opened.
  const handed = new URLSearchParams(response).get('token');
  const { token, selection } =
    handed === null
      ? await request<{ token: string; selection?: { title: string | null } }>('finish', response)
      : { token: handed };
  history.replaceState({ selection, ...(isFramed && { token }) }, '');
  keep(isFramed ? undefined : token);
  return selection;
}

export function readRoom(): Promise<Room> {
  return request('room');
}

/** The form that tells the platform of a new link. */
export function select(title: string, isShared: boolean): Promise<{ url: string; jwt: string }> {
  return request('select', { title, shared: String(isShared) });
}

export function readRunning(): Promise<Pick<Room, 'is_running'>> {
  return request('running');
}

export async function joinLink(name: string): Promise<string> {
  return (await request<{ url: string }>('join', { name })).url;
}

export async function publish(recording: string, isPublished: boolean): Promise<void> {
  await request('publish', { recording_id: recording, published: String(isPublished) });
}

/** A link that opens a recording's page as its host. */
export async function editLink(recording: string): Promise<string> {
  return (await request<{ url: string }>('edit', { recording_id: recording })).url;
}
