import { screen } from '@testing-library/svelte/pure';
import { beforeEach, expect, it } from 'vitest';

import { joinAs, MEETING, push } from '../../testing/call';
import { click, shows, textsOf, user } from '../../testing/page';
import { server } from '../../testing/server';

beforeEach(() => server.respond(`GET ${MEETING}/planned-groups`, { groups: [] }));

it('renders a part of a large meeting, and more of a room on request', async () => {
  const call = await joinAs('host');
  const rooms = Array.from({ length: 5 }, (_, at) => ({ id: `room${at}`, name: `Room ${at}` }));
  const changes = Array.from({ length: 200 }, (_, at) => ({
    change: 'set' as const,
    member: { id: `p${at}`, name: `P${at}`, role: 'attendee', tracks: [], assigned_room: `room${at % 5}` },
  }));
  await push({ type: 'breakout_rooms', rooms });
  await push({ type: 'roster', revision: 99, changes });
  call.openPanel = 'breakouts';
  await shows('more-in-room', 'and 20 more');
  expect(textsOf('room-board', 'li')).toHaveLength(102);
  await user.click(screen.getAllByTestId('more-in-room')[0] ?? document.body);
  expect(textsOf('room-board', 'li')).toHaveLength(122);
});

it('renders all of many rooms', async () => {
  const call = await joinAs('host');
  const rooms = Array.from({ length: 35 }, (_, at) => ({ id: `room${at}`, name: `Room ${at}` }));
  await push({ type: 'breakout_rooms', rooms });
  call.openPanel = 'breakouts';
  await shows('room-board', 'Room 34');
  expect(textsOf('room-board', 'h3')).toHaveLength(36);
});

it("offers today's groups although last week's rooms are still there", async () => {
  const [today, nextWeek] = [0, 7].map((days) => new Date(Date.now() + days * 86_400_000).toISOString());
  const groups = [nextWeek, today].map((date) => ({ planned_for: date, name: 'Owls', participants: [] }));
  server.respond(`GET ${MEETING}/planned-groups`, { groups });
  server.respond(`POST ${MEETING}/planned-groups/use`, {});
  const call = await joinAs('host');
  await push({ type: 'breakout_rooms', rooms: [{ id: 'old', name: 'Larks' }] });
  call.openPanel = 'breakouts';
  await click('use-groups');
  expect(await server.received(`POST ${MEETING}/planned-groups/use`)).toEqual({ planned_for: today });
});
