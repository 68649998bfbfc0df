import { Api, type MeetingPreview, type Push } from '@plenary/client';
import { render, screen, waitFor } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import type { InterruptedCall } from '../storage/interrupted-call';
import { loadPrefs, saveConsent } from '../storage/prefs';
import { createCall, joinAs, MEETING, push } from '../testing/call';
import { click, shows, textsOf, user } from '../testing/page';
import { server } from '../testing/server';
import PreJoin from './PreJoin.svelte';

const JOIN = `POST ${MEETING}/join`;
const CONSENT = `POST ${MEETING}/recordings/consent`;
const OWN = { id: 'first', name: 'Me', consent: undefined, isConnected: true } as const;

function open(preview: Partial<MeetingPreview>, interrupted?: InterruptedCall, notice: object = {}) {
  const call = createCall('attendee');
  const getUserMedia = vi.fn(() => Promise.reject(new DOMException('', 'NotFoundError')));
  vi.stubGlobal('navigator', {
    userAgent: '',
    languages: ['en'],
    mediaDevices: { getUserMedia, enumerateDevices: async () => [] },
  });
  vi.spyOn(call.meeting, 'prepare').mockResolvedValue();
  server.respond(`GET ${MEETING}/recordings/notice`, { consent_needed: true, is_active: true, ...notice });
  render(PreJoin, {
    meeting: 'meeting_1',
    preview: { isLive: true, e2ee: false, ...preview } as MeetingPreview,
    recap: '',
    suggestedName: 'Me',
    onended: vi.fn(),
    call,
    devices: call.devices,
    encryption: call.encryption,
    whenLoaded: Promise.resolve(call),
    api: new Api('/'),
    interrupted,
  });
  return { call, media: call.devices.media, getUserMedia };
}

it("joins a lecture muted and under the account's name, and keeps the preference for the next meeting", async () => {
  const { media } = open({ denied: ['unmute', 'rename'], accountName: 'Ada Lovelace' });
  expect([media.micOn, media.cameraOn]).toEqual([false, true]);
  expect(screen.getByTestId<HTMLInputElement>('name').readOnly).toBe(true);
  await media.setMic(true);
  await click('join');
  expect(await server.received(JOIN)).toMatchObject({ participant_name: 'Ada Lovelace' });
  expect([media.micOn, loadPrefs().micOn]).toEqual([false, true]);
});

it("asks a webinar's audience neither for devices nor for consent", async () => {
  const { getUserMedia } = open({ denied: ['unmute', 'camera', 'see_attendees'], isStreaming: true });
  await shows('recording-notice', 'This meeting is being recorded.');
  await shows('join', 'Join webinar');
  expect(['prejoin-agree', 'stream-choice'].flatMap((testid) => textsOf(testid))).toEqual([]);
  await user.keyboard('{Control>}de{/Control}');
  await click('join');
  await server.received(JOIN);
  expect(getUserMedia).not.toHaveBeenCalled();
});

it('joins without microphone and camera where attendees are hidden, and says what would show the name', async () => {
  const { media } = open({ denied: ['see_attendees'] });
  expect([media.micOn, media.cameraOn]).toEqual([false, false]);
  expect(textsOf('prejoin-status')[0]).toContain('Turning either on shows them your name.');
  expect(screen.getByTestId('name')).toHaveProperty('placeholder', 'Shown to hosts, and with your posts');
  await Promise.all([media.setMic(true), media.setCamera(true)]);
  await click('join');
  await server.received(JOIN);
  expect([media.micOn, media.cameraOn, loadPrefs().cameraOn]).toEqual([false, false, true]);
});

it('switches to this device', async () => {
  open({ participant: OWN });
  await shows('join', 'Switch here');
  expect(textsOf('join-too')).toEqual([]);
  await click('join');
  expect(await server.received(JOIN)).not.toHaveProperty('second_device');
});

it('joins as a second device without microphone and camera', async () => {
  const { media } = open({ participant: { ...OWN, mayAddDevice: true } });
  await click('join-too');
  expect(await server.received(JOIN)).toMatchObject({ second_device: true });
  expect([media.micOn, media.cameraOn, loadPrefs().micOn, loadPrefs().cameraOn]).toEqual([false, false, true, true]);
});

it('stays a second device after a reload', async () => {
  vi.spyOn(performance, 'now').mockReturnValue(0);
  const devices = { micOn: false, cameraOn: false, microphoneId: '', cameraId: '' };
  open({ participant: OWN }, { name: 'Me', participant: OWN.id, isSecondDevice: true, devices });
  expect(await server.received(JOIN)).toMatchObject({ second_device: true });
});

it('says what is sent to other servers, and gives consent to exactly that', async () => {
  open({}, undefined, { external_processing: 'text' });
  await shows('processing-notice', 'sent as text, with your name');
  await click('prejoin-agree', 'join');
  await server.received(JOIN);
  expect(await server.received(CONSENT)).toEqual({ consent: true, external_processing: 'text' });
});

it('does not take a preselected answer as consent to other servers', async () => {
  saveConsent('meeting_1', true);
  const { call } = open({}, undefined, { external_processing: 'speech' });
  await shows('processing-notice', 'Your recorded voice');
  const answer = vi.spyOn(call.recordings, 'answer');
  await Promise.all([new Promise((resolve) => call.meeting.on('joined', resolve)), click('join')]);
  await server.received(JOIN);
  expect(answer).not.toHaveBeenCalled();
});

it('says the same in the call, and gives no such consent if the notice is missing', async () => {
  const { recordings } = await joinAs('attendee');
  const answerAgain = async (): Promise<unknown> => {
    await click('consent-agree');
    const body = await server.received(CONSENT);
    await waitFor(() => expect(recordings.isAskedAgain).toBe(false));
    return body;
  };
  server.refuse(`GET ${MEETING}/recordings/notice`, 403, {});
  recordings.isAskedAgain = true;
  expect(await answerAgain()).toEqual({ consent: true });
  server.respond(`GET ${MEETING}/recordings/notice`, { external_processing: 'speech' });
  recordings.isAskedAgain = true;
  await shows('consent-note', 'Your recorded voice');
  expect(await answerAgain()).toEqual({ consent: true, external_processing: 'speech' });
});

it('sends the answer about a running stream after the join', async () => {
  open({ isStreaming: true });
  await click('prejoin-stream-decline', 'join');
  await server.received(JOIN);
  expect(await server.received(`POST ${MEETING}/stream/consent`)).toEqual({ consent: false });
});

it('asks about the stream only after the question about the recording', async () => {
  const { recordings } = await joinAs('attendee');
  await push({ type: 'stream', consent_needed: true } as Push);
  await shows('stream-question', 'Do you want to be in the stream?');
  recordings.isAskedAgain = true;
  await waitFor(() => expect(textsOf('stream-question')).toEqual([]));
  await click('consent-decline');
  await server.received(CONSENT);
  await shows('stream-question', 'Do you want to be in the stream?');
});
