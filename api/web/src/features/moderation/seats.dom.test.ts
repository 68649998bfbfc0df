import { screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { joinAs, MEETING, push, setMember, setSettings } from '../../testing/call';
import { click, fill, isGone, shows, textsOf, user, valueOf } from '../../testing/page';
import { server } from '../../testing/server';

const refuse = (limit: number) => push({ type: 'meeting_full', max_participants: limit });

it('shows a host the limit, and saves a valid new one', async () => {
  const call = await joinAs('host');
  await setSettings({ max_participants: 100 });
  call.openPanel = 'host';
  expect(await valueOf('host-limit')).toBe('100');
  screen.getByText(/2 of 100/u);
  await fill({ 'host-limit': '0' });
  await user.tab();
  server.checkNothingElse();
  await fill({ 'host-limit': '500' });
  await user.tab();
  expect(await server.received(`PATCH ${MEETING}`)).toEqual({ max_participants: 500 });
});

it('tells a host of a refusal, and offers more seats as far as the policy allows', async () => {
  await joinAs('host');
  const policy = { rights: ['host'], locked: ['max_participants'], max_participants: 3 };
  await setSettings({ max_participants: 2, policy });
  expect(textsOf('full-notice')).toEqual([]);
  await refuse(2);
  await shows('full-notice', 'The meeting is full (2 people)');
  await click('raise-limit');
  expect(await server.received(`PATCH ${MEETING}`)).toEqual({ max_participants: 3 });
  await setSettings({ max_participants: 3, policy });
  await isGone('full-notice');
  await refuse(3);
  await shows('full-notice', '3 people');
  expect(textsOf('raise-limit')).toEqual([]);
  await click('dismiss-full');
  await isGone('full-notice');
});

it('offers seats in place of admission while the meeting is full', async () => {
  const call = await joinAs('host');
  call.moderation.sound = false;
  await setSettings({ max_participants: 2 });
  await push({ type: 'waiting_room', people: [{ id: 'bob', name: 'Bob' }] });
  await shows('raise-limit', 'Allow 4');
  expect(textsOf('knocking')).toEqual([]);
  await setSettings({ max_participants: 4 });
  await shows('knocking', 'Bob');
  expect(textsOf('full-notice')).toEqual([]);
});

it("doesn't let an acting host change the limit", async () => {
  const call = await joinAs('attendee');
  await setMember('Me', { role: 'co_host', acting_host: true });
  await setSettings({ max_participants: 2 });
  await refuse(2);
  await shows('full-notice', 'full');
  expect(textsOf('raise-limit')).toEqual([]);
  call.openPanel = 'host';
  expect((await screen.findByTestId<HTMLInputElement>('host-limit')).readOnly).toBe(true);
});
