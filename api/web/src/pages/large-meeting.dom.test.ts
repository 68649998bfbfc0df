import type { Member } from '@plenary/client';
import { fireEvent, waitFor } from '@testing-library/svelte/pure';
import { expect, it, onTestFinished, vi } from 'vitest';

import { joins, requestsTo } from '../../../client/src/testing/fake-socket';
import type { Call } from '../call/call.svelte';
import { chatText } from '../features/chat/en';
import { joinAs, push, setSettings, STARTED_AT } from '../testing/call';
import { click, fill, shows, textsOf, user } from '../testing/page';

const limits = () => requestsTo(1).flatMap((one) => (one.type === 'limit_roster' ? [one.limit] : []));

function list(name: string, fields: Partial<Member> = {}, part: { total?: number } = { total: 500 }): Promise<void> {
  const member = { id: name.toLowerCase(), name, role: 'attendee', tracks: [], ...fields };
  return push({ type: 'roster', revision: 99, changes: [{ change: 'set', member }], ...part });
}

async function joinLecture(): Promise<Call> {
  const call = await joinAs('attendee');
  await list('Host', { role: 'host' });
  await user.keyboard('p');
  await shows('in-the-meeting', '500');
  return call;
}

it('follows a part of the roster, also with a pinned host or breakout rooms, and more for later pages', async () => {
  const { view, breakouts, roster } = await joinLecture();
  expect(['host', 'zoe'].map((id) => roster.nameById(id))).toEqual(['Host', 'Someone']);
  breakouts.isOpen = true;
  expect(joins()).toMatchObject([{ roster_limit: 100 }]);
  view.togglePin('host/camera');
  view.page = 3;
  await waitFor(() => expect(limits()).toEqual([200]));
});

it.each<[string, (call: Call) => unknown]>([
  ['a co-host', () => list('Me', { role: 'co_host' })],
  ['scrolling', () => fireEvent.scroll(document.documentElement)],
  ['a pinned attendee', ({ view }) => view.togglePin('ada/camera')],
  ['the list of breakout rooms', (call) => (call.openPanel = 'breakouts')],
  ['a private chat', ({ chat }) => chat.writeTo('zoe')],
])('asks for everyone for %s', async (_, act) => {
  const call = await joinLecture();
  expect(limits()).toEqual([]);
  await act(call);
  await waitFor(() => expect(limits()).toEqual([undefined]));
});

it('lets the node search, a page at a time', async () => {
  await joinLecture();
  const asked = () =>
    requestsTo(1)
      .filter(({ type }) => type === 'limit_roster')
      .at(-1);
  await fill({ 'search-people': 'Zoe' });
  await waitFor(() => expect(asked()).toMatchObject({ limit: 100, search: 'Zoe' }));
  const changes = Array.from({ length: 100 }, (_, at) => ({
    change: 'set' as const,
    member: { id: `zoe_${at}`, name: `Zoe ${at}`, role: 'attendee', tracks: [] },
  }));
  await push({ type: 'roster', revision: 100, changes, total: 500 });
  await click('more-matches');
  await waitFor(() => expect(asked()).toMatchObject({ limit: 200, search: 'Zoe' }));
});

it("enlarges the part of a webinar's host until it has all raised hands", async () => {
  const { roster } = await joinAs('attendee');
  await setSettings({ denied: ['see_attendees'] });
  await list('Me', { role: 'host' });
  expect(limits()).toEqual([]);
  const changes = Array.from({ length: 100 }, (_, at) => ({
    change: 'set' as const,
    member: { id: `guest_${at}`, name: `Guest ${at}`, role: 'attendee', tracks: [], hand_raised_at: STARTED_AT },
  }));
  await push({ type: 'roster', revision: 100, changes, total: 500 });
  expect(roster.hands).toHaveLength(100);
  await waitFor(() => expect(limits()).toEqual([200]));
});

it('offers recipients who were left out, and does not call them absent', async () => {
  const call = await joinLecture();
  expect(call.chat.recipientOf('zoe')).not.toBe(chatText.absent);
  call.openPanel = 'chat';
  await click('recipient');
  expect(limits()).toEqual([undefined]);
  await list('Zoe', {}, {});
  await shows('recipients', 'Zoe');
});

it('announces a new hand, but nothing about someone who only enters the part', async () => {
  await joinAs('attendee');
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  await list('Ada');
  await list('Bob', { hand_raised_at: STARTED_AT });
  await vi.advanceTimersByTimeAsync(1_500);
  expect([...textsOf('presence'), ...textsOf('hand-announcement')]).toEqual(['', '']);
  await list('Zoe', { hand_raised_at: new Date().toISOString() });
  expect(textsOf('hand-announcement')[0]).toContain('Zoe');
});
