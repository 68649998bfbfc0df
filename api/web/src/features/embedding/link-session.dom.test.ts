import { beforeEach, expect, it, vi } from 'vitest';

import { openApi } from '../../rest/access';
import { saveLinkSession, usesJoinLink } from '../../rest/join-link';
import { canResume, saveInterruptedCall } from '../../storage/interrupted-call';
import { loadConsent, saveConsent } from '../../storage/prefs';
import { server } from '../../testing/server';
import { openLinkSession } from './link-session';
import { callToResume, stateToKeep } from './resume';

const MEETING = 'meeting_1';
const EXCHANGE = `POST /api/meeting/${MEETING}/link-session`;
const CALL = {
  name: 'Ada',
  participant: 'ada',
  devices: { micOn: true, cameraOn: true, microphoneId: '', cameraId: '' },
};

const goTo = (fragment: string): void => history.replaceState(history.state, '', `/m/${MEETING}${fragment}`);

/** Returns the credentials that the page has sent. */
async function open(fragment: string, user = 'ada'): Promise<unknown> {
  goTo(fragment);
  server.respond(EXCHANGE, { token: `session.${user}`, participant_id: user, return_url: null });
  expect(usesJoinLink(MEETING)).toBe(true);
  await openLinkSession(MEETING);
  await server.received(EXCHANGE);
  expect([openApi(MEETING).userToken, location.hash]).toEqual([`session.${user}`, '']);
  return server.headers.get(EXCHANGE)?.get('Authorization');
}

beforeEach(() => saveLinkSession(MEETING, undefined));

it.each(['with', 'without'])('needs a link only once, %s storage', async (storage) => {
  if (storage === 'without') vi.stubGlobal('sessionStorage', undefined);
  expect(await open('#link=a.b')).toBe('Bearer a.b');
  expect(await open('')).toBe('Bearer session.ada');
  expect(await open('#link=a.b')).toBe('Bearer session.ada');
});

it("passes consent on to the same user's next link, but not to another user's", async () => {
  await open('#link=first');
  saveConsent(MEETING, true);
  await open('#link=second');
  expect(loadConsent(MEETING)).toBe(true);
  await open('#link=third', 'bob');
  expect(loadConsent(MEETING)).toBeUndefined();
});

it.each(['#link=old', '#link=', '#link=%%'])("refuses %s rather than continue as the tab's user", async (fragment) => {
  await open('#link=a.b');
  goTo(fragment);
  server.refuse(EXCHANGE, 401, { code: 'INVALID_TOKEN' });
  await expect(openLinkSession(MEETING)).rejects.toMatchObject({ code: 'LINK_EXPIRED' });
  await server.received(EXCHANGE);
  expect(server.headers.get(EXCHANGE)?.get('Authorization')).not.toBe('Bearer session.ada');
});

it('does not join as a guest once the session has ended', async () => {
  await open('#link=a.b');
  const route = `POST /api/meeting/${MEETING}/join`;
  server.refuse(route, 401, { code: 'TOKEN_EXPIRED' });
  const request = { name: 'Ada', password: undefined, video: false, audio: false, screen: false, browser: 'other' };
  await expect(openApi(MEETING).join(MEETING, request)).rejects.toMatchObject({ code: 'LINK_EXPIRED' });
  await server.received(route);
});

it.each(['#token=c.d', '#share=c.d', '#invitation=c.d'])('gives way to %s', async (fragment) => {
  await open('#link=a.b');
  goTo(fragment);
  expect(usesJoinLink(MEETING)).toBe(false);
});

it("takes the devices' state only from the frame's own storage, and only once", async () => {
  await open('#link=a.b');
  const forged = { ...stateToKeep(MEETING, CALL), devices: CALL.devices };
  saveInterruptedCall(MEETING, CALL);
  expect(callToResume(MEETING, forged)).toEqual(CALL);
  expect(callToResume(MEETING, forged)).toEqual({ ...CALL, isSecondDevice: false, devices: undefined });
});

it.each([
  ['ada', true, true],
  ['ada', false, false],
  [undefined, true, false],
])("checks the parent's claim that %s was in the call: the server says %s", async (participant, isInCall, resumes) => {
  vi.spyOn(performance, 'now').mockReturnValue(0);
  await open('#link=a.b');
  server.respond(`GET /api/meeting/${MEETING}/preview`, {
    is_live: true,
    participant: { id: 'ada', is_in_call: isInCall },
  });
  const claimed = callToResume(MEETING, stateToKeep(MEETING, { ...CALL, participant }));
  expect(claimed && canResume(claimed, await openApi(MEETING).preview(MEETING))).toBe(resumes);
});

it("does not resume another user's or another meeting's call", async () => {
  await open('#link=a.b');
  const waiting = { ...CALL, participant: undefined };
  const state = stateToKeep(MEETING, waiting);
  saveInterruptedCall(MEETING, waiting);
  expect(callToResume('meeting_2', state)).toBeUndefined();
  await open('#link=c.d', 'bob');
  expect(callToResume(MEETING, state)).toBeUndefined();
  expect(callToResume(MEETING, stateToKeep(MEETING, waiting))?.devices).toBeUndefined();
});
