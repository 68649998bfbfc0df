import { expect, it, vi } from 'vitest';

import { fakeCall, pass } from '../../testing/fake-call';
import { FakeSocket, joins, requestsTo } from '../../testing/fake-socket';
import type { Encryption } from '../encryption/encryption';
import { RosterLimit } from './roster-limit';

const limits = () => requestsTo(1).flatMap((one) => (one.type === 'limit_roster' ? [one.limit] : []));

it('follows the whole roster by default, and counts those whom a limit leaves out', async () => {
  const meeting = fakeCall();
  await meeting.join({ name: 'Me' });
  expect(joins()[0]).not.toHaveProperty('roster_limit');
  meeting.limitRoster(1);
  FakeSocket.all[0]?.push({ type: 'roster', revision: 1, changes: [], total: 500 });
  expect([meeting.participantCount, meeting.isRosterPartial]).toEqual([500, true]);
  meeting.limitRoster();
  FakeSocket.all[0]?.push({ type: 'roster', revision: 1, changes: [] });
  expect([meeting.participantCount, meeting.isRosterPartial, limits()]).toEqual([2, false, [1, undefined]]);
});

it('keeps a limit that was set during the join for the next session, even if a node does not know it', async () => {
  const meeting = fakeCall({ rosterLimit: 100 });
  Object.assign(FakeSocket, { slow: { 1: 'join' }, unknown: 'limit_roster' });
  void meeting.join({ name: 'Me' });
  await pass(100);
  meeting.limitRoster(200);
  FakeSocket.all[0]?.answer();
  await pass(100);
  expect([meeting.phase, limits()]).toEqual(['live', [200]]);
  FakeSocket.all[0]?.reset();
  await pass(0);
  expect(joins()).toMatchObject([{ roster_limit: 100 }, { roster_limit: 200 }]);
});

it('never limits an encrypted call', () => {
  const request = vi.fn();
  const limit = new RosterLimit({ encryption: {} as Encryption, request }, 100);
  limit.set(200);
  expect([limit.forJoin(), request.mock.calls]).toEqual([undefined, []]);
});
