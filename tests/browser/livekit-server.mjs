// LiveKit's unmodified server SDKs and agent framework. They use another node than the participants.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';

import { AgentDispatchClient, DataPacket_Kind, EgressClient, RoomServiceClient, WebhookReceiver } from 'livekit-server-sdk';

import { eventually, until } from './lib/browser.mjs';
import { inBrowser, inNode, receives, socketUrl, startAll, startProgram, useLiveKit } from './lib/livekit.mjs';
import { ask, post } from './lib/rest.mjs';

Object.assign(process.env, { PLENARY__WEBHOOKS__ALLOW_HTTP: 'true', PLENARY__WEBHOOKS__PRIVATE_NETWORKS: '127.0.0.0/8' });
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
      move: (room, identity) => refusal(sdk.moveParticipant(room, identity, 'other')),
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
      participants: async (room) => (await call('list_participants', 'ListParticipantsRequest', { room })).participants,
      participant: (room, identity) => call('get_participant', 'RoomParticipantIdentity', { room, identity }),
      update: (room, identity, change) => call('update_participant', 'UpdateParticipantRequest', { room, identity, ...change }),
      mute: (room, identity, trackSid) => call('mute_published_track', 'MuteRoomTrackRequest', { room, identity, trackSid, muted: true }),
      unsubscribe: (room, identity, sid) => call('update_subscriptions', 'UpdateSubscriptionsRequest', { room, identity, trackSids: [sid] }),
      send: (room, topic) => call('send_data', 'SendDataRequest', { room, topic, data: 'AAAA' }),
      move: async (room, identity) => (await call('move_participant', 'MoveParticipantRequest', { room, identity, destinationRoom: 'other' })).error,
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

for (const [room, startSdk] of Object.entries(SDKS)) {
  test(`${room} runs every call of the room service, and verifies the webhooks`, async (t) => {
    const [sdk, requests] = [startSdk(t), await startReceiver(t)];
    assert.equal((await sdk.create(room, 'first')).metadata, 'first');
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

    assert.deepEqual([await sdk.move(room, 'id-blue'), await sdk.forward(room, 'id-blue')], ['unimplemented', 'unimplemented']);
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
      ['room_started', 'participant_joined id-red', 'participant_joined id-blue', 'participant_left id-blue', 'participant_left id-red', 'room_finished'],
    );
  });
}

test('egress names what Plenary offers instead', async () => {
  const egress = new EgressClient(shared.origins[0], shared.key.id, shared.key.secret);
  await assert.rejects(egress.listEgress(), { code: 'unimplemented', message: /recordings/u });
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
