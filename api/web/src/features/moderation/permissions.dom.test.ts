import { screen } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { createCall, joinAs, MEETING, setMember, setSettings } from '../../testing/call';
import { click } from '../../testing/page';
import { server } from '../../testing/server';

it("doesn't ask for the invitees as a host who has only a room token", async () => {
  const call = createCall('host');
  server.respond(`POST ${MEETING}/join`, { access_token: 'token', participant_id: 'me', signed_in: false });
  await call.join('Me', undefined);
  await server.received(`POST ${MEETING}/join`);
  await setMember('Me', { role: 'host' });
  expect(call.permissions.isRegularHost).toBe(true);
  expect(server.queries.has(`GET ${MEETING}/invitees`)).toBe(false);
});

it.each([
  ['attendee', false],
  ['co_host', true],
])('lets an acting host end the meeting before the promotion only with an assigned role: %s', async (role, mayEnd) => {
  const { meeting } = await joinAs(role);
  // Each change of role starts requests, which must not outlive the fake server.
  vi.spyOn(meeting, 'rest').mockResolvedValue({ role });
  const offersEnd = (): boolean => screen.getByTestId('leave').hasAttribute('aria-expanded');
  await setMember('Me', { role: 'co_host', acting_host: true });
  expect(offersEnd()).toBe(mayEnd);
  await setMember('Me', { role: 'host' });
  expect(offersEnd()).toBe(true);
});

it("turns an acting host's refused switch back, and says why", async () => {
  const call = await joinAs('attendee');
  await setMember('Me', { role: 'co_host', acting_host: true });
  await setSettings({ denied: ['chat'] });
  server.refuse(`PATCH ${MEETING}`, 403, { code: 'ACCESS_DENIED' });
  call.togglePanel('host');
  await click('permit-chat');
  await server.received(`PATCH ${MEETING}`);
  await screen.findByText("As the acting host, you can't turn on what the hosts have turned off.");
  expect(screen.getByTestId<HTMLInputElement>('permit-chat').checked).toBe(false);
});
