import { type CurrentUser, Scheduling, type TelephoneAvailability } from '@plenary/client';
import { render, screen, waitFor, within } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { actionsFor } from '../../call/participant-actions';
import { joinAs, MEETING, setMember } from '../../testing/call';
import { click, fill, isGone, shows, textsOf, user } from '../../testing/page';
import { OPEN, ownPolicy } from '../../testing/policies';
import { server, signedIn } from '../../testing/server';
import { changesOf, newForm } from '../scheduling/form';
import MeetingForm from '../scheduling/MeetingForm.svelte';

const DIAL_IN = { code: '481902773615', numbers: [{ number: '+1 555 0100', label: '', url: 'tel:+15550100' }] };
const BY_DEFAULT = ownPolicy({ meeting_defaults: { ...OPEN.meeting_defaults, telephone_enabled: true } });

async function openControls(availability: TelephoneAvailability): Promise<void> {
  const call = await joinAs('host');
  server.respond(`GET ${MEETING}/telephone`, { telephone: null, availability });
  await user.keyboard('k');
  await waitFor(() => expect(call.telephone.availability).toBe(availability));
}

async function schedule(me: Partial<CurrentUser>, fields: Record<string, string> = {}): Promise<unknown> {
  const session = signedIn(me);
  server.respond('POST /api/meeting', { id: 'meeting_1' });
  render(MeetingForm, { scheduling: new Scheduling(session.api), me: session.me });
  await fill({ 'schedule-title': 'Algebra', ...fields });
  await click('schedule-save');
  return server.received('POST /api/meeting');
}

it("starts from the policy's default", async () => {
  expect(await schedule({ has_telephone: true, policy: BY_DEFAULT })).toMatchObject({ telephone_enabled: true });
});

it('closes a meeting without guests to callers', async () => {
  const plan = await schedule({ has_telephone: true, policy: BY_DEFAULT }, { 'schedule-who': 'false' });
  expect(plan).toMatchObject({ telephone_enabled: false });
});

it('neither shows nor sends the setting if the server has no number', async () => {
  expect(await schedule({ policy: BY_DEFAULT })).not.toHaveProperty('telephone_enabled');
  expect(textsOf('allow-telephone')).toEqual([]);
});

it('turns off a stored setting that had no effect, but only if the host does', () => {
  const before = { ...newForm(new Date(), 'UTC'), telephone: true, allowsGuests: false };
  expect(changesOf({ ...before, title: 'Optics' }, before)).toEqual({ meeting_name: 'Optics' });
  expect(changesOf({ ...before, allowsGuests: true, telephone: false }, before).telephone_enabled).toBe(false);
});

it('opens a meeting to callers during the call, and closes it', async () => {
  await openControls('available');
  server.respond(`PATCH ${MEETING}`, { telephone: DIAL_IN });
  await click('allow-telephone');
  expect(await server.received(`PATCH ${MEETING}`)).toEqual({ telephone_enabled: true });
  await shows('dial-in-code', '4819 0277 3615');
  server.respond(`PATCH ${MEETING}`, {});
  await click('allow-telephone');
  expect(await server.received(`PATCH ${MEETING}`)).toEqual({ telephone_enabled: false });
  await isGone('dial-in');
});

it('offers no switch in the call if the server has no number', async () => {
  await openControls('no_number');
  expect(textsOf('allow-telephone')).toEqual([]);
});

it.each([
  ['admits none', 'guests'],
  ['can’t join an end-to-end encrypted', 'encryption'],
  ['needs registration', 'registration'],
  ['doesn’t let you', 'policy'],
] as const)('says why a meeting can’t be opened: %s', async (reason, availability) => {
  await openControls(availability);
  await shows('panel-host', reason);
  await click('allow-telephone');
  server.checkNothingElse();
});

it('marks a caller, and offers only the actions that work by telephone', async () => {
  const call = await joinAs('host');
  await setMember('•••• 1234', { id: 'caller', guest: true, unverified: true, telephone: true });
  const tile = screen.getByRole('group', { name: /^•••• 1234 \(Telephone caller\)/u });
  expect(within(tile).getByRole('img', { name: 'Telephone caller' })).toBeDefined();
  const caller = call.roster.participants.get('caller');
  expect(caller && actionsFor(call, caller).map(({ name }) => name)).toEqual([
    'pin',
    'spotlight',
    'ask-microphone',
    'rename',
    'move-to-waiting-room',
    'remove',
    'block',
  ]);
});
