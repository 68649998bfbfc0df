import { screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { joinAs, push } from '../../testing/call';
import { shows, textsOf, user } from '../../testing/page';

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
