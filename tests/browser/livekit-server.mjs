// LiveKit's unmodified server SDKs and agent framework. They use another node than the participants.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';

import { AccessToken, AgentDispatchClient, DataPacket_Kind, EgressClient, EgressStatus, EncodedFileOutput, RoomServiceClient, StreamOutput, StreamProtocol, WebhookReceiver } from 'livekit-server-sdk';

import { eventually, until } from './lib/browser.mjs';
import { inBrowser, inNode, inPython, receives, socketUrl, startAll, startProgram, useLiveKit } from './lib/livekit.mjs';
import { ask, post } from './lib/rest.mjs';
import { RTMP, startRtmp, STREAMING } from './lib/streams.mjs';

Object.assign(process.env, STREAMING, { PLENARY__WEBHOOKS__ALLOW_HTTP: 'true' });
const shared = useLiveKit(2);

function startPython(t, name) {
  const { origins, key } = shared;
  const program = startProgram(name, [], { LIVEKIT_URL: socketUrl(origins[1]), LIVEKIT_API_KEY: key.id, LIVEKIT_API_SECRET: key.secret });
  t.after(program.close);
  return program;
}

/** The calls of the room service and the webhook receiver, by SDK. */
const SDKS = {
  'livekit-server-sdk'() {
    const { origins, key } = shared;
    const sdk = new RoomServiceClient(origins[1], key.id, key.secret);
    const refusal = (call) => call.then(assert.fail, ({ code }) => code);
    return {
      create: (name, metadata) => sdk.createRoom({ name, metadata }),
      rooms: () => sdk.listRooms(),
      describe: (room, metadata) => sdk.updateRoomMetadata(room, metadata),
      participants: (room) => sdk.listParticipants(room),
      participant: (room, identity) => sdk.getParticipant(room, identity),
      update: (room, identity, change) => sdk.updateParticipant(room, identity, change),
      mute: (room, identity, sid) => sdk.mutePublishedTrack(room, identity, sid, true),
      unsubscribe: (room, identity, sid) => sdk.updateSubscriptions(room, identity, [sid], false),
      send: (room, topic) => sdk.sendData(room, new Uint8Array(3), DataPacket_Kind.RELIABLE, { topic }),
      move: (room, identity, to) => sdk.moveParticipant(room, identity, to),
      forward: (room, identity) => refusal(sdk.forwardParticipant(room, identity, 'other')),
      remove: (room, identity) => sdk.removeParticipant(room, identity),
      delete: (room) => sdk.deleteRoom(room),
      verify: ({ body, token }) => new WebhookReceiver(key.id, key.secret).receive(body, token),
    };
  },
  'livekit-api'(t) {
    const python = startPython(t, 'service.py');
    const call = (...line) => python.ask(JSON.stringify(line));
    return {
      create: (name, metadata) => call('create_room', 'CreateRoomRequest', { name, metadata }),
      rooms: async () => (await call('list_rooms', 'ListRoomsRequest', {})).rooms ?? [],
      describe: (room, metadata) => call('update_room_metadata', 'UpdateRoomMetadataRequest', { room, metadata }),
      participants: async (room) => (await call('list_participants', 'ListParticipantsRequest', { room })).participants ?? [],
      participant: (room, identity) => call('get_participant', 'RoomParticipantIdentity', { room, identity }),
      update: (room, identity, change) => call('update_participant', 'UpdateParticipantRequest', { room, identity, ...change }),
      mute: (room, identity, trackSid) => call('mute_published_track', 'MuteRoomTrackRequest', { room, identity, trackSid, muted: true }),
      unsubscribe: (room, identity, sid) => call('update_subscriptions', 'UpdateSubscriptionsRequest', { room, identity, trackSids: [sid] }),
      send: (room, topic) => call('send_data', 'SendDataRequest', { room, topic, data: 'AAAA' }),
      move: (room, identity, destinationRoom) => call('move_participant', 'MoveParticipantRequest', { room, identity, destinationRoom }),
      forward: async (room, identity) => (await call('forward_participant', 'ForwardParticipantRequest', { room, identity, destinationRoom: 'other' })).error,
      remove: (room, identity) => call('remove_participant', 'RoomParticipantIdentity', { room, identity }),
      delete: (room) => call('delete_room', 'DeleteRoomRequest', { room }),
      verify: (request) => call('verify', '', request),
    };
  },
};

/** Creates a webhook in LiveKit's format. Returns the list of its requests. */
async function startReceiver(t) {
  const { origins, key } = shared;
  const requests = [];
  const server = createServer(async (request, response) => {
    requests.push({ body: await text(request), token: request.headers.authorization });
    response.end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { id } = await post(origins[0], '/api/webhooks', { url: `http://127.0.0.1:${server.address().port}`, livekit_key: key.id }, key.admin);
  t.after(async () => {
    await ask('DELETE', origins[0], `/api/webhooks/${id}`, { token: key.admin });
    server.close().closeAllConnections();
  });
  return requests;
}

/** The events about a participant who has two tracks. */
const arrival = (identity) => ['participant_joined', 'track_published', 'track_published'].map((event) => `${event} ${identity}`);
const departure = (identity) => ['track_unpublished', 'track_unpublished', 'participant_left'].map((event) => `${event} ${identity}`);

for (const [room, startSdk] of Object.entries(SDKS)) {
  test(`${room} runs every call of the room service, and verifies the webhooks`, async (t) => {
    const [sdk, requests] = [startSdk(t), await startReceiver(t)];
    assert.deepEqual(await sdk.participants(room), []);
    for (const metadata of ['draft', 'first']) assert.equal((await sdk.create(room, metadata)).metadata, metadata);
    const start = (token) => inBrowser(shared.browser, shared.site, shared.origins[0], token);
    const { red, blue } = await startAll(t, shared.key, room, { red: start, blue: start });
    await receives(red, 'red', ['blue']);
    assert.deepEqual((await sdk.rooms()).map(({ name, numParticipants }) => [name, numParticipants]), [[room, 2]]);
    assert.deepEqual((await sdk.participants(room)).map(({ identity }) => identity).sort(), ['id-blue', 'id-red']);

    await sdk.describe(room, 'second');
    await eventually('red sees the metadata', red.page, () => window.room.metadata === 'second');
    await sdk.send(room, 'news');
    await eventually('red gets the packet', red.page, () => window.packets.includes('news'));

    const { tracks } = await sdk.participant(room, 'id-blue');
    const [microphone, camera] = ['audio/opus', 'video/VP8'].map((type) => tracks.find(({ mimeType }) => mimeType === type).sid);
    await sdk.mute(room, 'id-blue', microphone);
    await eventually('blue is muted', blue.page, () => !window.room.localParticipant.isMicrophoneEnabled);
    await sdk.unsubscribe(room, 'id-red', camera);
    await eventually("red does not get blue's camera", red.page, () => document.querySelector('video') === null);

    const permission = { canPublish: false, canSubscribe: true };
    await sdk.update(room, 'id-blue', { name: 'Blue', metadata: 'guest', attributes: { seat: '7' }, permission });
    await eventually('red sees the new blue, without tracks', red.page, () => {
      const { name, metadata, attributes, trackPublications } = window.room.remoteParticipants.get('id-blue');
      return `${name} ${metadata} ${attributes.seat} ${trackPublications.size}` === 'Blue guest 7 0';
    });

    assert.equal(await sdk.forward(room, 'id-blue'), 'unimplemented');
    await sdk.remove(room, 'id-blue');
    await eventually('blue is removed', blue.page, () => window.reason === 'PARTICIPANT_REMOVED');
    await sdk.delete(room);
    await eventually('the room has ended for red', red.page, () => window.reason === 'ROOM_DELETED');
    assert.deepEqual(await sdk.rooms(), []);

    await until('the last event has arrived', () => requests.some(({ body }) => body.includes('room_finished')));
    const events = [];
    for (const request of requests) events.push(await sdk.verify(request));
    assert.deepEqual(new Set(events.map((event) => event.room.name)), new Set([room]));
    assert.deepEqual(
      events.map(({ event, participant }) => `${event} ${participant?.identity ?? ''}`.trim()),
      ['room_started', ...arrival('id-red'), ...arrival('id-blue'), ...departure('id-blue'), ...departure('id-red'), 'room_finished'],
    );
    assert.ok(events.some(({ event, track }) => event === 'track_unpublished' && track.sid === camera));
  });
}

const browser = (origin, token) => inBrowser(shared.browser, shared.site, origin, token);

for (const [client, start, name] of [
  ['livekit-client', browser, 'livekit-server-sdk'],
  ['rtc-node', inNode, 'livekit-server-sdk'],
  ['Python', (origin, token) => inPython(origin, token, 2), 'livekit-api'],
]) {
  test(`${name} moves a participant with ${client} to another room, with their tracks`, async (t) => {
    const { origins, key } = shared;
    const [sdk, lobby, stage] = [SDKS[name](t), `lobby of ${client}`, `stage of ${client}`];
    const { red } = await startAll(t, key, lobby, { red: (token) => start(origins[0], token) });
    const { blue } = await startAll(t, key, stage, { blue: (token) => browser(origins[1], token) });
    await red.page?.evaluate(() => void window.room.once('moved', (to) => (window.movedTo = to)));
    await sdk.move(lobby, 'id-red', stage);
    await Promise.all([receives(blue, 'blue', ['red']), receives(red, 'red', ['blue'])]);
    assert.deepEqual(await sdk.participants(lobby), []);
    if (red.page) assert.deepEqual(await red.page.evaluate(() => [window.movedTo, window.room.name]), [stage, stage]);
    for (const room of [lobby, stage]) await sdk.delete(room);
  });
}

// Of the server SDKs, only Go's has this call.
test('PerformRpc calls a method of a client on another node', async (t) => {
  const { origins, key } = shared;
  const { red } = await startAll(t, key, 'rpc', { red: (token) => browser(origins[0], token) });
  await red.page.evaluate(() => window.room.registerRpcMethod('shout', async ({ payload }) => payload.toUpperCase()));
  const token = new AccessToken(key.id, key.secret);
  token.addGrant({ room: 'rpc', roomAdmin: true });
  const headers = { authorization: `Bearer ${await token.toJwt()}`, 'content-type': 'application/json' };
  const perform = async (method, payload) => {
    const body = JSON.stringify({ room: 'rpc', destination_identity: 'id-red', method, payload });
    return (await fetch(`${origins[1]}/twirp/livekit.RoomService/PerformRpc`, { method: 'POST', headers, body })).json();
  };
  assert.deepEqual(await perform('shout', 'x'.repeat(15_000)), { payload: 'X'.repeat(15_000) });
  assert.deepEqual(await perform('whisper', ''), { code: 'invalid_argument', msg: 'RpcError 1400: Method not supported at destination' });
});

test('a room composite egress is a stream or a recording, and other options are refused by name', async (t) => {
  const { origins, key } = shared;
  const egress = new EgressClient(origins[1], key.id, key.secret);
  const rtmp = await startRtmp();
  t.after(rtmp.stop);
  await startAll(t, key, 'show', { yellow: (token) => inNode(origins[0], token) });
  const stream = new StreamOutput({ protocol: StreamProtocol.RTMP, urls: [`${RTMP}/s3cret`] });
  await assert.rejects(egress.startRoomCompositeEgress('show', { stream }, { customBaseUrl: 'http://127.0.0.1/layout' }), { message: /custom_base_url/u });

  const active = () => egress.listEgress({ roomName: 'show', active: true });
  for (const output of [{ stream }, { file: new EncodedFileOutput() }]) {
    const started = await egress.startRoomCompositeEgress('show', output);
    assert.equal(started.roomName, 'show');
    const listed = await until('the egress is active', async () => (await active()).find(({ status }) => status === EgressStatus.EGRESS_ACTIVE));
    assert.equal(listed.egressId, started.egressId);
    if (output.stream) await until('the RTMP server is fed', () => rtmp.recordings('s3cret').some((file) => statSync(file).size > 5000));
    const stopped = await egress.stopEgress(started.egressId);
    assert.doesNotMatch(JSON.stringify([started, listed, stopped]), /s3cret/u);
    await until('the egress has ended', async () => (await active()).length === 0);
  }
});

test('an agent that echoes audio is dispatched, heard, and stopped', async (t) => {
  const { origins, key } = shared;
  const worker = startPython(t, 'agent.py');
  assert.equal(await worker.ask('jobs'), 0);
  const { yellow } = await startAll(t, key, 'tutor', { yellow: (token) => inNode(origins[0], token) });
  const dispatches = new AgentDispatchClient(origins[0], key.id, key.secret);
  const { id } = await dispatches.createDispatch('tutor', 'echo', { metadata: 'parrot' });
  await receives(yellow, 'yellow', ['parrot'], ['loud']);
  assert.equal((await dispatches.getDispatch(id, 'tutor')).state.jobs.length, 1);
  await dispatches.deleteDispatch(id, 'tutor');
  await until('the job has ended', async () => (await worker.ask('jobs')) === 0);
});

test("an agent's session closes when its user hangs up", async (t) => {
  const { origins, key } = shared;
  const worker = startPython(t, 'agent.py');
  assert.equal(await worker.ask('jobs'), 0);
  // The room outlasts the test, so that only the session can end the job.
  await new RoomServiceClient(origins[0], key.id, key.secret).createRoom({ name: 'hotline', departureTimeout: 3600 });
  const { yellow } = await startAll(t, key, 'hotline', { yellow: (token) => inNode(origins[0], token) });
  await new AgentDispatchClient(origins[0], key.id, key.secret).createDispatch('hotline', 'echo', { metadata: 'parrot' });
  await receives(yellow, 'yellow', ['parrot'], ['loud']);
  await yellow.close();
  await until('the job has ended', async () => (await worker.ask('jobs')) === 0);
});
