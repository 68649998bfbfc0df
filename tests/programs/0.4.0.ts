// A program written for release 0.4.0 (ae88209). Its arguments are a meeting's link and the host's token.
import assert from 'node:assert/strict';

import {
  Agenda,
  Api,
  currentUser,
  hasRight,
  type InvitationLink,
  Meeting,
  type Policy,
  readPolicy,
  replacePolicy,
  type StreamDestination,
  Streams,
  type WatchLink,
} from '@plenary/client';

const [link, token] = process.argv.slice(2);
const { origin } = new URL(link);
const api = new Api(`${origin}/`, { userToken: token });

// The host is a guest user, who may not stream, change the policy or hide meetings.
const { policy } = await currentUser(api);
assert.ok(hasRight(policy, 'host'));
assert.ok(!hasRight({ rights: ['host'] }, 'stream'));
async function lockPrivateChat(): Promise<Policy> {
  const { policy, etag } = await readPolicy(api);
  return (await replacePolicy(api, { ...policy, locked: ['private_chat'] }, { ifMatch: etag })).policy;
}
await assert.rejects(lockPrivateChat, { status: 403 });

const meeting = new Meeting(link, { token });
const streams = new Streams(meeting);
await meeting.join({ name: 'Ada' });
const watchLink: WatchLink | null = await streams.link();
assert.equal(watchLink, null);
const targets: StreamDestination[] = [];
await assert.rejects(streams.start({ targets, watch_link: true }), { code: 'POLICY_DENIED' });

await meeting.hostControls.setPrivateChat('hosts');
await meeting.hostControls.setChatHistory('hidden');
const settings = await meeting.rest('PATCH', '', { meeting_password: 'open sesame' });
assert.deepEqual([settings.private_chat, settings.chat_history], ['hosts', 'hidden']);
const first: InvitationLink = await meeting.hostControls.invitationLink();
assert.notEqual((await meeting.hostControls.revokeInvitationLink()).invitation, first.invitation);
await meeting.leave();

const plan = { meeting_name: 'Lecture', meeting_type: 'scheduled', meeting_start_time: '2077-06-01T10:00:00Z' };
const { id } = await api.request('POST', 'api/meeting', plan);
assert.ok(typeof id === 'string');
await api.startMeeting(id, { keepScheduled: true });
await api.endMeeting(id, { keepScheduled: true });
assert.equal((await api.inMeeting(id, 'GET', '')).status, 'scheduled');

const agenda = new Agenda(api);
await assert.rejects(agenda.hide(id), { code: 'ACCESS_DENIED' });
assert.deepEqual(await agenda.hidden(), []);
process.exit();
