// A program written for release 0.3.0 (8b55cf4). Its arguments are a meeting's link and the host's token.
import assert from 'node:assert/strict';

import {
  Api,
  Chat,
  createMeetingKey,
  Meeting,
  type MeetingPreview,
  type NamedVote,
  PlenaryError,
  type StoredRecording,
  StoredRecordings,
} from '@plenary/client';
import { io } from 'socket.io-client';

const [link, token] = process.argv.slice(2);
const { origin } = new URL(link);

const api = new Api(`${origin}/`, { userToken: token });
const id = await api.createMeeting('Board', { e2ee: true });
await api.startMeeting(id);
const preview: MeetingPreview = await api.preview(id);
assert.deepEqual([preview.name, preview.e2ee], ['Board', true]);
const pageOf = (recording: StoredRecording): string => recording.page_url;
assert.deepEqual((await new StoredRecordings(api, id).list()).map(pageOf), []);
export const unknownVoter: NamedVote = { participant_id: '', name: null, choices: [] };

const encryptedLink = `${origin}/m/${id}#key=${createMeetingKey()}`;
const [ada, bob] = [new Meeting(encryptedLink, { token }), new Meeting(encryptedLink)];
const [adasChat, bobsChat] = [new Chat(ada), new Chat(bob)];
const received = new Promise<string>((resolve) => bobsChat.on('received', ({ message }) => resolve(message)));
await ada.join({ name: 'Ada' });
await bob.join({ name: 'Bob' });
await adasChat.send('Good morning');
assert.equal(await received, 'Good morning');
await Promise.all([ada.leave(), bob.leave()]);

const damaged = new Meeting(encryptedLink.slice(0, -1)).join({ name: 'Cy' });
await assert.rejects(damaged, PlenaryError);
await assert.rejects(damaged, { code: 'E2EE_INVALID_SECRET' });

// Ignoring an argument that could be a recipient would send a private message to everyone.
const meeting = new Meeting(link, { token });
await meeting.join({ name: 'Ada' });
const socket = io(origin);
assert.ok((await socket.emitWithAck('join-meeting', { meeting: meeting.id, participant_name: 'Bob' })).success);
for (const recipient of [meeting.participantId, 'Ada']) {
  assert.equal((await socket.emitWithAck('send-message', 'psst', recipient)).code, 'VALIDATION_FAILED');
  assert.equal((await socket.emitWithAck('typing', true, recipient)).code, 'VALIDATION_FAILED');
}
assert.ok((await socket.emitWithAck('send-message', 'psst', { to: meeting.participantId })).success);

await meeting.leave();
const providerPage: string | undefined = await api.signOut();
assert.equal(providerPage, undefined);
process.exit();
