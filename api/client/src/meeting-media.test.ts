import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { OPEN_SETTINGS } from './features/moderation/hosts';
import { MUTE_DELAY_MS } from './media/system-mute';
import { Meeting } from './meeting';
import { FakePeerConnection } from './testing/fake-peer-connection';
import { FakeSocket, fakeFetch, joins, requestsTo } from './testing/fake-socket';
import { FakeTrack } from './testing/fake-track';
import { waitFor } from './testing/wait';

const trackOf = (kind: string): MediaStreamTrack & FakeTrack => new FakeTrack(kind).asTrack();

let meeting: Meeting;

beforeEach(() => {
  FakeSocket.reset();
  FakePeerConnection.all = [];
  vi.stubGlobal('RTCPeerConnection', FakePeerConnection);
  vi.stubGlobal('MediaStream', Object);
  meeting = new Meeting('http://proxy/m/meeting_1', { WebSocket: FakeSocket, fetch: fakeFetch });
});
afterEach(() => {
  meeting.dispose();
  vi.unstubAllGlobals();
});

it('follows a request to move while the first offer is not answered yet, and stays in the meeting until then', async () => {
  FakeSocket.slow = { 1: 'offer', 2: 'join' };
  const joined = meeting.join({ name: 'Me' });
  await waitFor(() => expect(meeting.phase).toBe('live'));
  const [first] = FakeSocket.all;
  first?.push({ type: 'move', reason: 'draining', to: { node: 2, url: 'http://two' } });
  await waitFor(() => expect(joins()).toHaveLength(2));
  expect([first?.isClosed, meeting.phase]).toEqual([false, 'live']);
  for (const socket of FakeSocket.all) if (socket.node === 2) socket.answer();
  await waitFor(() => expect(first?.isClosed).toBe(true));
  await joined;
  expect([joins().length, meeting.phase]).toEqual([2, 'live']);
});

it('shows our own camera in an attached element, as it changes', async () => {
  for (const name of ['addEventListener', 'removeEventListener']) vi.stubGlobal(name, vi.fn());
  await meeting.join({ name: 'Me' });
  const video = Object.assign(new EventTarget(), {
    srcObject: null as unknown[] | null,
    play: () => Promise.resolve(),
  });
  meeting.attach(video as unknown as HTMLVideoElement, meeting.participantId ?? '');
  for (const track of [trackOf('video'), trackOf('video')]) {
    await meeting.publish('camera', track);
    expect(video.srcObject?.[0]).toBe(track);
  }
  await meeting.unpublish('camera');
  expect(video.srcObject).toBeNull();
});

describe('tracks that change', () => {
  const published = (node: number): unknown => requestsTo(node).findLast(({ type }) => type === 'publish');
  const answer = (): void => FakeSocket.all.forEach((socket) => socket.answer());
  const [microphone, blurred] = [trackOf('audio'), trackOf('video')];
  /** Tracks have equal fields, so they are compared by identity. */
  const sent = (index: number): unknown[] =>
    FakePeerConnection.all[index]?.sent.map((track) => [microphone, blurred].indexOf(track as typeof blurred)) ?? [];
  const change = async (): Promise<void> => {
    await meeting.publish('camera', blurred);
    await meeting.publish('microphone', microphone, { muted: true });
    await meeting.unpublish('screen');
  };
  const tracks = [
    { source: 'camera', muted: false },
    { source: 'microphone', muted: true },
  ];

  beforeEach(async () => {
    await meeting.publish('camera', trackOf('video'));
    await meeting.publish('screen', trackOf('video'));
  });

  it('in the waiting room are sent after admission', async () => {
    FakeSocket.slow = { 1: 'join' };
    const joined = meeting.join({ name: 'Me' });
    await waitFor(() => expect(joins()).toHaveLength(1));
    FakeSocket.all[0]?.push({ type: 'waiting', for: 'host' });
    expect(meeting.waitingFor).toBe('host');
    await change();
    answer();
    await joined;
    expect(sent(0)).toEqual([0, 1]);
    await waitFor(() => expect(published(1)).toMatchObject({ tracks }));
  });

  it.each(['reconnect', 'move'])('during a %s reach both connections', async (reason) => {
    await meeting.join({ name: 'Me' });
    await waitFor(() => expect(requestsTo(2)).not.toEqual([]));
    FakeSocket.slow = { 2: 'join' };
    if (reason === 'reconnect') FakeSocket.all[0]?.reset();
    else FakeSocket.all[0]?.push({ type: 'move', reason: 'draining', to: { node: 2, url: 'http://two' } });
    await waitFor(() => expect(joins()).toHaveLength(2));
    await change();
    answer();
    await waitFor(() => expect(published(2)).toMatchObject({ tracks }));
    expect([...sent(0), ...sent(1)]).toEqual([0, 1, 0, 1]);
  });

  it('after a move also reach the previous connection, which still sends', async () => {
    await meeting.join({ name: 'Me' });
    FakeSocket.all[0]?.push({ type: 'move', reason: 'draining', to: { node: 2, url: 'http://two' } });
    await new Promise((resolve) => meeting.on('joined', resolve));
    await change();
    expect([FakePeerConnection.all[0]?.connectionState, ...sent(0), ...sent(1)]).toEqual(['connected', 0, 1, 0, 1]);
  });
});

describe('in a planned move', () => {
  const types = (node: number): string[] =>
    requestsTo(node)
      .map(({ type }) => type)
      .filter((type) => type === 'offer' || type === 'join');

  beforeEach(async () => {
    await meeting.publish('microphone', trackOf('audio'));
    await meeting.join({ name: 'Me' });
    FakeSocket.slow = { 2: 'offer' };
    FakeSocket.all[0]?.push({ type: 'move', reason: 'draining', to: { node: 2, url: 'http://two' } });
    await waitFor(() => expect(types(2)).toContain('offer'));
  });

  it('joins only when media is connected, and sends over both connections for a while', async () => {
    const [first, second] = FakePeerConnection.all;
    expect([types(2), meeting.pc, second?.sent]).toEqual([['offer'], first, []]);
    for (const socket of FakeSocket.all) socket.answer();
    await waitFor(() => expect(meeting.pc).toBe(second));
    expect([types(2), second?.sent, first?.connectionState]).toEqual([['offer', 'join'], first?.sent, 'connected']);
    await waitFor(() => expect(first?.connectionState).toBe('closed'));
  });

  it('moves without that when the node does not connect media in advance', async () => {
    FakeSocket.slow = {};
    FakePeerConnection.all[1]?.change('failed');
    await waitFor(() => expect(types(2)).toEqual(['offer', 'join', 'offer']));
    await waitFor(() =>
      expect(FakePeerConnection.all.map(({ connectionState }) => connectionState)).toEqual([
        'closed',
        'closed',
        'connected',
      ]),
    );
  });

  it('leaves no connection open when the call ends meanwhile', async () => {
    meeting.dispose();
    await waitFor(() =>
      expect(FakePeerConnection.all.map(({ connectionState }) => connectionState)).toEqual(['closed', 'closed']),
    );
    expect([FakeSocket.all.every(({ isClosed }) => isClosed), types(2)]).toEqual([true, ['offer']]);
  });
});

describe('with a warm standby', () => {
  // Removes the random delay, so that the standby is prepared as early as possible.
  beforeEach(() => void vi.spyOn(Math, 'random').mockReturnValue(0));
  afterEach(() => void vi.restoreAllMocks());

  const types = (node: number): string[] =>
    requestsTo(node)
      .map(({ type }) => type)
      .filter((type) => type !== 'candidate');

  const join = async (): Promise<void> => {
    meeting = new Meeting('http://proxy/m/meeting_1', { warmStandby: true, WebSocket: FakeSocket, fetch: fakeFetch });
    await meeting.publish('microphone', trackOf('audio'));
    await meeting.join({ name: 'Me' });
    await waitFor(() => expect(types(2)).toEqual(['stand_by', 'offer']));
  };

  it('sends over the connection that is there when the node fails, and nothing before', async () => {
    await join();
    const [first, second] = FakePeerConnection.all;
    await waitFor(() => expect(second?.connectionState).toBe('connected'));
    expect([first?.sent.length, second?.sent.length]).toEqual([1, 0]);
    FakeSocket.all[0]?.reset();
    await waitFor(() => expect(joins()).toHaveLength(2));
    expect(second?.sent).toEqual(first?.sent);
    await waitFor(() => expect(meeting.phase).toBe('live'));
    expect(meeting.pc).toBe(second);
    expect(types(2)).toEqual(['stand_by', 'offer', 'join']);
  });

  /** The states of all connections so far, the oldest first. */
  const states = (): string[] => FakePeerConnection.all.map(({ connectionState }) => connectionState);

  it('closes both connections when the call ends, however it does', async () => {
    const ends: (() => unknown)[] = [
      () => meeting.leave(),
      () => meeting.dispose(),
      () => FakeSocket.all[0]?.push({ type: 'closed', code: 'removed', message: '', rejoin: false }),
    ];
    for (const end of ends) {
      FakeSocket.reset();
      FakePeerConnection.all = [];
      await join();
      await waitFor(() => expect(states()).toEqual(['connected', 'connected']));
      await end();
      await waitFor(() => expect(states()).toEqual(['closed', 'closed']));
      expect(FakeSocket.all.every(({ isClosed }) => isClosed)).toBe(true);
    }
  });

  it('closes the second connection when another node stands by', async () => {
    await join();
    await waitFor(() => expect(states()).toEqual(['connected', 'connected']));
    FakeSocket.all[0]?.push({ type: 'standbys', ticket: 'newer ticket', standbys: [{ node: 3, url: 'http://three' }] });
    await waitFor(() => expect(states()).toEqual(['connected', 'closed', 'connected']));
    expect(types(3)).toEqual(['stand_by', 'offer']);
    FakeSocket.all[0]?.push({ type: 'standbys', ticket: 'newest ticket', standbys: [] });
    await waitFor(() => expect(states()).toEqual(['connected', 'closed', 'closed']));
  });

  it('has a second connection again after a move that was not possible', async () => {
    await join();
    await waitFor(() => expect(states()).toEqual(['connected', 'connected']));
    FakeSocket.refusal = 'NODE_FULL';
    FakeSocket.all[0]?.push({ type: 'move', reason: 'overloaded' });
    await waitFor(() => expect(joins().length).toBeGreaterThan(4));
    await waitFor(() => expect(states().filter((state) => state === 'connected')).toHaveLength(2));
    expect([states()[0], meeting.phase]).toEqual(['connected', 'live']);
  });

  it('looks for another node when media can not be connected', async () => {
    FakeSocket.slow = { 2: 'offer' };
    await join();
    FakePeerConnection.all[1]?.change('failed');
    await waitFor(() => expect(types(3)).toEqual(['stand_by', 'offer']));
    await waitFor(() => expect(FakePeerConnection.all[2]?.connectionState).toBe('connected'));
    FakeSocket.all[0]?.reset();
    await waitFor(() => expect(types(3)).toEqual(['stand_by', 'offer', 'join']));
    await waitFor(() => expect(meeting.phase).toBe('live'));
  });
});

it('publishes the microphone in a meeting without video', async () => {
  await meeting.publish('microphone', trackOf('audio'));
  await meeting.publish('camera', trackOf('video'));
  await meeting.join({ name: 'Me' });
  FakeSocket.all[0]?.push({ type: 'settings', ...OPEN_SETTINGS, disabled: ['video'] });
  const published = (): unknown => requestsTo(1).findLast(({ type }) => type === 'publish');
  await waitFor(() => expect(published()).toMatchObject({ tracks: [{ source: 'microphone' }] }));
});

it('publishes the audio of a screen without its video', async () => {
  const [video, audio] = [trackOf('video'), trackOf('audio')];
  const screen = { getVideoTracks: () => [video], getAudioTracks: () => [audio] };
  vi.stubGlobal('navigator', { mediaDevices: { getDisplayMedia: () => Promise.resolve(screen) } });
  await meeting.join({ name: 'Me' });
  expect(await meeting.publish('screen_audio')).toBe(audio);
  expect(FakePeerConnection.all[0]?.sent).toEqual([audio]);
  expect(video.readyState).toBe('ended');
});

describe('a device that the system mutes', () => {
  let page: EventTarget;
  const published = (): unknown => requestsTo(1).findLast(({ type }) => type === 'publish');
  const isPublished = (...muted: boolean[]): Promise<unknown> =>
    waitFor(() => expect(published()).toMatchObject({ tracks: muted.map((one) => ({ muted: one })) }));
  const interrupt = async (...tracks: FakeTrack[]): Promise<void> => {
    for (const track of tracks) track.muteBySystem(true);
    await vi.advanceTimersByTimeAsync(MUTE_DELAY_MS);
  };
  const returnToPage = async (): Promise<void> => {
    page.dispatchEvent(new Event('visibilitychange'));
    await vi.advanceTimersByTimeAsync(MUTE_DELAY_MS);
  };

  beforeEach(async () => {
    vi.stubGlobal('document', (page = new EventTarget()));
    await meeting.join({ name: 'Me' });
  });

  it("is published as muted until it returns, and keeps the user's own mute", async () => {
    const [microphone, camera] = [
      new FakeTrack('audio', 'webcam').asTrack(),
      new FakeTrack('video', 'webcam').asTrack(),
    ];
    await meeting.publish('microphone', microphone);
    await meeting.publish('camera', camera);
    await interrupt(microphone, camera);
    await isPublished(true, true);
    meeting.mute('camera');
    for (const track of [microphone, camera]) track.muteBySystem(false);
    await isPublished(false, true);
  });

  it('is never a screen, a canvas or a received track', async () => {
    const tracks = [new FakeTrack('video', 'screen').asTrack(), trackOf('video'), trackOf('audio')] as const;
    await meeting.publish('screen', tracks[0]);
    await meeting.publish('camera', tracks[1]);
    await meeting.publish('microphone', tracks[2]);
    await interrupt(...tracks);
    await isPublished(false, false, false);
  });

  it('returns muted if a host has muted everyone meanwhile', async () => {
    const microphone = new FakeTrack('audio', 'headset').asTrack();
    const requests: unknown[] = [];
    meeting.on('mute', ({ source }) => requests.push(source));
    await meeting.publish('microphone', microphone);
    await interrupt(microphone);
    FakeSocket.all[0]?.push({ type: 'mute_all', source: 'microphone' });
    microphone.muteBySystem(false);
    expect([microphone.enabled, requests]).toEqual([false, ['microphone']]);
    meeting.mute('microphone', false);
    await isPublished(false);
  });

  it('is reopened on return to the page if the library has opened it, and is kept if that fails', async () => {
    const [first, second] = [trackOf('audio'), trackOf('audio')];
    const getUserMedia = vi
      .fn()
      .mockResolvedValueOnce({ getAudioTracks: () => [first] })
      .mockRejectedValueOnce(new DOMException('', 'NotReadableError'))
      .mockResolvedValueOnce({ getAudioTracks: () => [second] });
    vi.stubGlobal('navigator', { mediaDevices: { getUserMedia } });
    const reopened = vi.fn();
    meeting.on('reopened', reopened);
    await meeting.publish('microphone');
    await interrupt(first);
    await returnToPage();
    expect([getUserMedia.mock.calls.length, first.readyState]).toEqual([2, 'live']);
    await isPublished(true);
    await returnToPage();
    await isPublished(false);
    expect([first.readyState, FakePeerConnection.all[0]?.sent.includes(second)]).toEqual(['ended', true]);
    expect(reopened.mock.calls).toEqual([[{ source: 'microphone', track: second }]]);
  });
});
