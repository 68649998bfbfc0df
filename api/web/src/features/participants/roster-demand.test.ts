import { expect, it } from 'vitest';

import { fakeCall, pass } from '../../../../client/src/testing/fake-call';
import { FakeSocket, requestsTo } from '../../../../client/src/testing/fake-socket';
import { ROSTER_LIMIT, RosterDemand } from './roster-demand';

const limits = () => requestsTo(1).flatMap((one) => (one.type === 'limit_roster' ? [one.limit] : []));
const speak = (...speakers: string[]) => FakeSocket.all[0]?.push({ type: 'speakers', speakers });

function list(id: string): void {
  const member = { id, name: id, role: 'attendee', tracks: [] };
  FakeSocket.all[0]?.push({ type: 'roster', revision: 1, changes: [{ change: 'set', member }], total: 3000 });
}

async function join(): Promise<RosterDemand> {
  const meeting = fakeCall({ media: false, rosterLimit: ROSTER_LIMIT });
  const demand = new RosterDemand(meeting);
  await meeting.join({ name: 'Me' });
  list('ada');
  return demand;
}

it('asks for the largest need, and for less a while after it ends', async () => {
  const demand = await join();
  demand.need(125);
  demand.need()();
  demand.need()();
  expect(limits()).toEqual([200, undefined]);
  await pass(30_000);
  expect(limits()).toEqual([200, undefined, 200]);
});

it('waits for a roster that lags behind the speakers', async () => {
  await join();
  speak('bob');
  await pass(1_000);
  list('bob');
  await pass(5_000);
  expect(limits()).toEqual([]);
});

it('asks a node that does not answer only once', async () => {
  await join();
  for (const speaker of ['bob', 'zoe', 'eve']) {
    speak(speaker);
    await pass(1_500);
  }
  expect(limits()).toEqual([200]);
});

it('doubles its part until it has the speaker, and keeps it while they speak', async () => {
  await join();
  speak('zoe');
  await pass(1_500);
  list('bob');
  await pass(1_500);
  list('zoe');
  speak();
  speak('zoe');
  await pass(60_000);
  expect(limits()).toEqual([200, 400]);
  speak('ada');
  await pass(30_000);
  expect(limits()).toEqual([200, 400, 100]);
});
