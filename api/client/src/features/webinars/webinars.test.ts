import { expect, it, vi } from 'vitest';

import type { Member } from '../../protocol/messages';
import { fakeCall } from '../../testing/fake-call';
import { fakeFetch } from '../../testing/fake-socket';
import { isOnStage } from './webinars';

const microphone = (muted: boolean) => ({
  tracks: [{ source: 'microphone', muted }],
});

it.each([
  [{}, false],
  [{ stage: 'invited' }, false],
  [microphone(true), false],
  [microphone(false), true],
  [{ stage: 'accepted' }, true],
  [{ spotlighted_at: '2027-01-01T00:00:00Z' }, true],
  [{ role: 'presenter' }, true],
])('someone with %j is on stage: %s', (fields, isShown) => {
  expect(
    isOnStage({
      id: 'ada',
      name: 'Ada',
      role: 'attendee',
      tracks: [],
      ...fields,
    } as Member),
  ).toBe(isShown);
});

it('invites on stage, accepts, leaves and sends back', async () => {
  const fetch = vi.fn<(url: string, init?: RequestInit) => Promise<Response>>(() => fakeFetch());
  const meeting = fakeCall({ media: false, fetch });
  await meeting.join({ name: 'Me' });
  fetch.mockClear();
  await meeting.hostControls.inviteToStage('ada');
  await meeting.joinStage();
  await meeting.leaveStage();
  await meeting.hostControls.removeFromStage('ada');
  expect(fetch.mock.calls.map(([url, init]) => [init?.method, url.split('/participants/')[1]])).toEqual([
    ['PUT', 'ada/stage-invitation'],
    ['PUT', 'me/stage'],
    ['DELETE', 'me/stage'],
    ['DELETE', 'ada/stage'],
  ]);
});
