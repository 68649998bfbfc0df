// Creates, starts, joins and ends a meeting with the client that check.py generates. The argument is the URL of a node.
import createClient from 'openapi-fetch';

import type { components, paths } from './api.js';

type Schemas = components['schemas'];

declare const process: { argv: string[] };

function dataOf<Data>({ data, error }: { data?: { data: Data }; error?: Schemas['Problem'] }): Data {
  if (data === undefined) throw new Error(`${error?.code}: ${error?.message}`);
  return data.data;
}

const baseUrl = process.argv[2];
const guest = dataOf(await createClient<paths>({ baseUrl }).POST('/api/auth/guest', { body: { name: 'Ada' } }));
const api = createClient<paths>({ baseUrl, headers: { authorization: `Bearer ${guest.token}` } });

const meeting: Schemas['Meeting'] = dataOf(await api.POST('/api/meeting', { body: { meeting_name: 'Planning' } }));
const params = { path: { meeting_id: meeting.id } };
dataOf(await api.POST('/api/meeting/{meeting_id}/start', { params }));
const access: Schemas['MeetingAccess'] = dataOf(await api.POST('/api/meeting/{meeting_id}/join', { params, body: {} }));
if (access.role !== 'host' || access.meeting_info.name !== 'Planning') throw new Error(JSON.stringify(access));
const ended: Schemas['EndedMeeting'] = dataOf(await api.POST('/api/meeting/{meeting_id}/end', { params }));
if (ended.status !== 'ended') throw new Error(JSON.stringify(ended));

const { error } = await api.POST('/api/meeting/{meeting_id}/join', { params, body: {} });
if (error?.code !== 'MEETING_ENDED') throw new Error(JSON.stringify(error));

// Later versions can add error codes.
export const code: Schemas['Problem']['code'] = 'NOT_INVENTED_YET';
// @ts-expect-error Roles are an enum, not any string.
export const role: Schemas['MeetingAccess']['role'] = 'chair';
// @ts-expect-error Only optional values can be null.
export const name: Schemas['Meeting']['meeting_name'] = null;
