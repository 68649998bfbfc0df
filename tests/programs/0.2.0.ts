// A program written for release 0.2.0 (782d9e1). Its arguments are a meeting's link and the host's token.
import assert from 'node:assert/strict';

import { Api, ApiError, Chat, Meeting, type NamedVote, Polls, StoredRecordings } from '@plenary/client';
import { io } from 'socket.io-client';

const [link, token] = process.argv.slice(2);
const { origin } = new URL(link);

const meeting = new Meeting(link, { token });
const chat = new Chat(meeting);
const polls = new Polls(meeting);
await meeting.join({ name: 'Ada' });
await chat.send('Good morning');
assert.match(await (await chat.export('text')).text(), /Good morning/u);

const opened = new Promise<string>((resolve) => polls.on('opened', ({ id }) => resolve(id)));
await polls.create({ question: 'Which day?', options: ['Monday', 'Friday'], anonymous: false });
const poll = await opened;
await polls.vote(poll, [1]);
const nameOf = (vote: NamedVote): string => vote.name;
assert.deepEqual((await polls.votes(poll)).map(nameOf), ['Ada']);

const api = new Api(`${origin}/`, { userToken: token });
assert.deepEqual(await new StoredRecordings(api, meeting.id).list(), []);
await assert.rejects(api.startMeeting('unknown'), ApiError);

// This Socket.IO client adds the meeting's id to each event.
const socket = io(origin);
async function emit(event: string, ...values: unknown[]): Promise<void> {
  const { success, message } = await socket.emitWithAck(event, ...values);
  assert.ok(success, message);
}
await emit('join-meeting', { meeting: meeting.id, participant_name: 'Bob' });
const typing = new Promise((resolve) => meeting.on('typing', resolve));
await emit('typing', true, meeting.id);
await typing;
await emit('typing', { active: false }, meeting.id);
const received = new Promise<string>((resolve) => chat.on('received', ({ message }) => resolve(message)));
await emit('send-message', 'hello', meeting.id);
assert.equal(await received, 'hello');

await meeting.leave();
const signOut = (): Promise<void> => api.signOut();
await signOut();
process.exit();
