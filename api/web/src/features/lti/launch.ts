// The requests of an LTI launch and its room (`api/src/transports/lti.rs`). Each tab has its own launch.
import { ApiError } from '@plenary/client';

import { ROOT } from '../../rest/link';
import { inTab } from '../../storage/store';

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
  is_running: boolean;
  recordings: RoomRecording[];
}

/** Holds the token of the launch in progress, and then that of its room. */
const TOKEN = 'plenary.lti';
/** The server's page at `/lti/launch` stores the platform's form here. */
const RESPONSE = 'plenary.lti-response';
const TIMEOUT_MS = 30_000;

async function request<Data>(name: string, fields?: string | Record<string, string>): Promise<Data> {
  const response = await fetch(`${ROOT}lti/${name}`, {
    headers: { authorization: `Bearer ${inTab.get(TOKEN) ?? ''}` },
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
  inTab.set(TOKEN, undefined);
  const { url, token } = await request<{ url: string; token: string }>('start', query);
  inTab.set(TOKEN, token);
  return url;
}

/** Reads the tab's room. If the platform has just responded, this finishes the launch first. */
export async function readRoom(): Promise<Room> {
  const response = inTab.get(RESPONSE);
  if (response !== undefined) {
    inTab.set(TOKEN, (await request<{ token: string }>('finish', response)).token);
    inTab.set(RESPONSE, undefined);
  }
  return request('room');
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
