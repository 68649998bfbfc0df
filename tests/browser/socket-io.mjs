// Socket.IO with its stock clients for JavaScript and Python, behind a load balancer that passes each connection on to the next of three nodes.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { io } from 'socket.io-client';

import { setting } from './lib/numbers.mjs';
import { startCluster } from './lib/process.mjs';
import { startProxy } from './lib/proxy.mjs';
import { post } from './lib/rest.mjs';
import { openSocket } from './lib/signalling.mjs';

const JOINS = setting('JOINS', 60);
const AT_ONCE = 20;
/** More than anything here takes, even on a busy machine. */
const DEADLINE_MS = 30_000;

let cluster;
let proxy;
before(async () => {
  cluster = await startCluster(3);
  proxy = await startProxy(cluster.nodes.map(({ origin }) => origin));
});
after(async () => {
  proxy?.stop();
  await cluster?.stop();
});

const userToken = async (name) => (await post(cluster.nodes[0].origin, '/api/auth/guest', { name })).token;

/** Starts a meeting and returns its id. */
async function startMeeting() {
  const [{ origin }, token] = [cluster.nodes[0], await userToken('Host')];
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Socket.IO', guests_allowed: true, max_participants: JOINS + 10 }, token);
  await post(origin, `/api/meeting/${id}/start`, {}, token);
  return id;
}

/** Connects with the stock client, until the test ends. */
function connect(t, origin, auth) {
  const socket = io(origin, { auth, forceNew: true });
  t.after(() => socket.disconnect());
  return socket;
}

/** Waits until a condition holds, which can change whenever `bell` rings. */
async function until(what, bell, holds) {
  const signal = AbortSignal.timeout(DEADLINE_MS);
  while (!holds()) await once(bell, 'ring', { signal }).catch(() => assert.fail(`never: ${what}`));
}

test('every client joins, whichever node its requests reach', async (t) => {
  const [meeting, faults] = [await startMeeting(), []];
  const joinOne = async (index) => {
    const socket = connect(t, proxy.origin, { token: await userToken(`Guest ${index}`) });
    const upgraded = new Promise((resolve) => socket.io.once('open', () => socket.io.engine.once('upgrade', resolve)));
    for (const event of ['connect_error', 'disconnect']) socket.on(event, (reason) => faults.push(`${index} ${event}: ${reason.message ?? reason}`));
    const joined = await socket.timeout(DEADLINE_MS).emitWithAck('join-meeting', { meeting });
    if (!joined.success) faults.push(`${index}: ${joined.message}`);
    await upgraded;
    return joined.data?.node;
  };
  const nodes = [];
  for (let first = 0; first < JOINS; first += AT_ONCE) {
    const group = Array.from({ length: Math.min(AT_ONCE, JOINS - first) }, (_, index) => joinOne(first + index));
    nodes.push(...(await Promise.all(group)));
  }
  assert.deepEqual(faults, []);
  t.diagnostic(`${nodes.length} clients joined, 0 failures`);
  assert.equal(new Set(nodes).size, 3);
});

/** What a participant looks like to others, as far as the actions below change it. */
const looks = ({ id, hand_raised_at, tracks, attributes }) => ['participant', id, hand_raised_at !== undefined, tracks.map(({ source }) => source), attributes ?? {}];

/** Events in the form that both connections have in common. */
const SIGNALLED = {
  roster: ({ changes }) => changes.map(({ change, member, id }) => (change === 'set' ? looks(member) : ['left', id])),
  message: ({ message, participant_name }) => [['message', participant_name, message]],
  reactions: ({ reactions }) => [['reactions', reactions]],
};
const SOCKET_IO = {
  'participant-joined': (member) => [looks(member)],
  'participant-changed': (member) => [looks(member)],
  'participant-left': ({ id }) => [['left', id]],
  'new-message': SIGNALLED.message,
  'reaction:send': SIGNALLED.reactions,
};

/** Joins over signalling. `ask` sends a request and returns its reply. */
async function joinSignalling(t, origin, meeting, name, onMessage) {
  const { access_token: token } = await post(origin, `/api/meeting/${meeting}/join`, {}, await userToken(name));
  const socket = await openSocket(origin);
  t.after(() => socket.close());
  const replies = new EventEmitter();
  socket.addEventListener('message', ({ data }) => {
    const message = JSON.parse(data);
    if (message.re === undefined) onMessage(message);
    else replies.emit(message.re, message);
  });
  let id = 0;
  const ask = async (request) => {
    id += 1;
    socket.send(JSON.stringify({ v: 1, id, ...request }));
    const [reply] = await once(replies, id);
    return reply;
  };
  const { type, node } = await ask({ type: 'join', meeting, token });
  assert.equal(type, 'joined');
  return { ask, node, close: () => socket.close() };
}

test('events have the same content and order over Socket.IO and signalling, on all nodes', async (t) => {
  const [meeting, bell, logs] = [await startMeeting(), new EventEmitter(), []];
  const log = () => {
    const seen = [];
    logs.push(seen);
    return (events) => {
      seen.push(...events);
      bell.emit('ring');
    };
  };
  const sockets = [];
  const signalling = [];
  for (const [index, { origin }] of cluster.nodes.entries()) {
    const [record, recordSignalled] = [log(), log()];
    const socket = connect(t, origin, { token: await userToken(`Socket ${index}`) });
    for (const [event, common] of Object.entries(SOCKET_IO)) socket.on(event, (data) => record(common(data)));
    assert.ok((await socket.emitWithAck('join-meeting', meeting)).success);
    sockets.push(socket);
    signalling.push(await joinSignalling(t, origin, meeting, `Signal ${index}`, (push) => recordSignalled(SIGNALLED[push.type]?.(push) ?? [])));
  }

  let actions = 0;
  const act = async (what, action) => {
    const before = logs.map(({ length }) => length);
    const done = await action();
    assert.ok(done.success || done.type === 'ok' || done.status < 300, `${what}: ${JSON.stringify(done)}`);
    await until(`everybody sees ${what}`, bell, () => logs.every(({ length }, index) => length > before[index]));
    actions += 1;
  };
  // Everybody has seen the last one join when they see this.
  await act('the beginning', () => sockets[0].emitWithAck('send-message', 'begin'));
  await until('the beginning', bell, () => logs.every((seen) => seen.at(-1).at(-1) === 'begin'));
  for (const seen of logs) seen.length = 0;
  for (const [index, socket] of sockets.entries()) {
    const { ask } = signalling[index];
    const emit = (event, data) => () => socket.emitWithAck(event, data);
    await act('a message', emit('send-message', { message: `${index}: hello` }));
    await act('a message over signalling', () => ask({ type: 'rest', method: 'POST', path: 'chat', body: { message: `${index}: hi` } }));
    await act('a hand', emit('hand:raise'));
    await act('a lowered hand', emit('hand:lower'));
    await act('a hand over signalling', () => ask({ type: 'hand', raised: true }));
    await act('a lowered hand over signalling', () => ask({ type: 'hand', raised: false }));
    await act('a screen', emit('screen:start'));
    await act('the end of a screen', emit('screen:stop'));
    await act('an attribute', emit('attributes', { attributes: { seat: index } }));
    await act('an attribute over signalling', () => ask({ type: 'attributes', attributes: { seat: String(index) } }));
    await act('a reaction', emit('reaction:send', '👏'));
    await act('a reaction over signalling', () => ask({ type: 'react', reaction: '🎉' }));
    await act('a message with the REST API', emit('rest', { method: 'POST', path: 'chat', body: { message: `${index}: bye` } }));
  }
  for (const seen of logs) assert.deepEqual(seen, logs[0]);
  t.diagnostic(`${actions} actions, ${logs[0].length} events, the same on ${logs.length} connections`);
});

test('the bot from the documentation answers', async (t) => {
  const text = await readFile(new URL('../../docs/developers/socket-io.md', import.meta.url), 'utf8');
  const [, code] = /```js\n(\/\/ bot\.mjs\n.*?)```/su.exec(text);
  // Beside the packages.
  const file = fileURLToPath(new URL(`./.bot-${process.pid}.mjs`, import.meta.url));
  await writeFile(file, code);
  const meeting = await startMeeting();
  const env = { ...process.env, TOKEN: await userToken('Bot') };
  const bot = spawn(process.execPath, [file, proxy.origin, meeting], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  try {
    const signal = AbortSignal.timeout(DEADLINE_MS);
    assert.deepEqual(await once(createInterface({ input: bot.stdout }), 'line', { signal }), ['joined']);
    const socket = connect(t, proxy.origin, { token: await userToken('Ada') });
    const answered = new Promise((resolve) => socket.on('new-message', ({ message }) => message === 'pong' && resolve()));
    await socket.emitWithAck('join-meeting', { meeting });
    await socket.emitWithAck('send-message', { message: 'ping' });
    await answered;
  } finally {
    bot.kill();
    await rm(file);
  }
});

for (const transports of ['polling', 'websocket', 'polling,websocket']) {
  test(`python-socketio gets a burst of events over ${transports}, with its token in Authorization`, async () => {
    const count = 20;
    const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
    // scripts/test installs the packages.
    const env = { ...process.env, TOKEN: await userToken('Monty'), PYTHONPATH: path('../../.run/browser/requirements') };
    const command = [path('./lib/socket_io.py'), proxy.origin, await startMeeting(), transports, String(count)];
    const { transport, me, messages } = JSON.parse((await promisify(execFile)('python3', command, { env })).stdout);
    assert.equal(transport, transports.split(',').at(-1));
    const sent = [...Array.from({ length: count }, (_, number) => [String(number), undefined]), ['psst', me]];
    // The client handles each event on a thread of its own.
    messages.sort((one, other) => one.sequence - other.sequence);
    assert.deepEqual(messages.map(({ message, to }) => [message, to ?? undefined]), sent);
    assert.ok(messages.every(({ participant_name }) => participant_name === 'Monty'));
  });
}

// Last, since a node is missing from then on.
test('after a crash, clients are the same participants on another node', async (t) => {
  const [meeting, bell, changes] = [await startMeeting(), new EventEmitter(), []];
  await joinSignalling(t, cluster.nodes[0].origin, meeting, 'Watcher', (push) => {
    if (push.type === 'roster') changes.push(...push.changes);
    if (push.type === 'message') changes.push({ change: 'message', id: push.participant_id });
    bell.emit('ring');
  });
  const clients = [];
  for (let index = 0; index < 9; index += 1) {
    const socket = connect(t, proxy.origin, { token: await userToken(`Client ${index}`), meeting });
    const client = { socket };
    socket.on('standbys', ({ ticket }) => (socket.auth.ticket = ticket));
    socket.on('joined', ({ participant, node }) => {
      Object.assign(client, { participant: client.participant ?? participant, now: participant, node });
      bell.emit('ring');
    });
    clients.push(client);
  }
  const ids = () => new Set(clients.map(({ participant }) => participant));
  await until('all have joined', bell, () => clients.every(({ node }) => node !== undefined));
  await until('the watcher sees all', bell, () => [...ids()].every((id) => changes.some(({ member }) => member?.id === id)));
  const { number, origin } = cluster.nodes[2];
  const third = await joinSignalling(t, origin, meeting, 'Scout', () => {});
  third.close();
  await until('the scout has left', bell, () => changes.some(({ change }) => change === 'left'));
  const affected = clients.filter(({ node }) => node === third.node);
  assert.ok(affected.length > 0);
  changes.length = 0;
  await cluster.kill(number);
  await until('all are on other nodes', bell, () => clients.every(({ node }) => node !== third.node));
  await cluster.untilElected(cluster.nodes[0].number);
  for (const { socket } of clients) assert.ok((await socket.timeout(DEADLINE_MS).emitWithAck('send-message', { message: 'here' })).success);
  await until('all can write', bell, () => [...ids()].every((id) => changes.some((change) => change.change === 'message' && change.id === id)));
  assert.deepEqual(changes.filter(({ change }) => change === 'left'), []);
  for (const { participant, now } of clients) assert.equal(now, participant);
  t.diagnostic(`${affected.length} of ${clients.length} clients continued on another node`);
});
