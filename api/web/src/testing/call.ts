// Renders the page of a call. The client library is the real one, and the test plays the node.
import { Api, type MeetingSettings, type Member, type Push } from '@plenary/client';
import { render } from '@testing-library/svelte/pure';
import { tick } from 'svelte';
import { onTestFinished, vi } from 'vitest';

import { FakeSocket } from '../../../client/src/testing/fake-socket';
import { Call } from '../call/call.svelte';
import { DeviceSetup } from '../call/devices/setup';
import { otherPanels } from '../call/panels/panels';
import { stageParts } from '../call/stage/parts';
import { EncryptionState } from '../features/encryption/encryption.svelte';
import CallView from '../pages/CallView.svelte';
import { server } from './server';

export const MEETING = '/api/meeting/meeting_1';
export const STARTED_AT = '2026-01-01T10:00:00Z';

let revision = 1;

/** A call to the meeting "Weekly" that is not joined yet. `role` is the one in the user's invitation. */
export function createCall(role: string): Call {
  FakeSocket.reset();
  revision = 1;
  vi.stubGlobal('WebSocket', FakeSocket);
  server.respond(`POST ${MEETING}/join`, { access_token: 'token', participant_id: 'me' });
  server.respond(`GET ${MEETING}`, { started_at: STARTED_AT });
  server.respond(`GET ${MEETING}/invitees`, { role });
  server.respond(`GET ${MEETING}/chat`, { messages: [], total_messages: 0, revision });
  server.respond(`GET ${MEETING}/recordings/notice`, {});
  server.respond(`GET ${MEETING}/telephone`, { telephone: null });
  const link = `${location.origin}/m/meeting_1`;
  const call = new Call(link, new DeviceSetup(), new EncryptionState('meeting_1'), new Api('/', { usesCookie: true }));
  onTestFinished(() => call.dispose());
  return call;
}

/** Joins the meeting "Weekly" as Me, with this role. Ada is already there. */
export async function joinAs(role: string): Promise<Call> {
  const call = createCall(role);
  await Promise.all([call.join('Me', undefined), otherPanels.load(), stageParts.load()]);
  await server.received(`POST ${MEETING}/join`);
  await setMember('Me', { role });
  await setMember('Ada');
  render(CallView, { call });
  return call;
}

function sessionSocket(): FakeSocket | undefined {
  return FakeSocket.all.findLast(({ received }) => received.some(({ type }) => type === 'join'));
}

/** Resets the connection, and waits until the call has another session. */
export async function failOver({ meeting }: Call): Promise<void> {
  const joined = new Promise((resolve) => meeting.on('joined', resolve));
  sessionSocket()?.reset();
  await joined;
}

/** Sends the page a notification, and waits until it is rendered. */
export async function push(notification: Push): Promise<void> {
  sessionSocket()?.push(notification);
  await tick();
}

/** Adds or replaces a participant. By default, the id is the name in lower case. */
export function setMember(name: string, fields: Partial<Member> = {}): Promise<void> {
  const member = { id: name.toLowerCase(), name, role: 'attendee', tracks: [], ...fields };
  return push({ type: 'roster', revision: ++revision, changes: [{ change: 'set', member }] });
}

export function setSettings(settings: Partial<MeetingSettings>): Promise<void> {
  return push({ type: 'settings', locked: false, waiting_room: false, denied: [], disabled: [], ...settings });
}
