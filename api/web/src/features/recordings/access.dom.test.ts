import type { OwnPolicy, RecordingDetails } from '@plenary/client';
import { render, screen } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import * as context from '../../portal/context';
import type { IdleSession } from '../../portal/idle.svelte';
import { click, fill, isGone, shows, showsAlert, textsOf, valueOf } from '../../testing/page';
import { ownPolicy } from '../../testing/policies';
import { server, signedIn } from '../../testing/server';
import ShareButton from './ShareButton.svelte';

const PATH = '/api/meeting/m1/recordings/r1';
const RECORDING = { id: 'r1', status: 'ready', can_share: false, share: null } as RecordingDetails;

async function openDialog(changes: Partial<RecordingDetails>): Promise<void> {
  render(ShareButton, { api: signedIn().api, meeting: 'm1', recording: { ...RECORDING, can_share: true, ...changes } });
  await click('share-recording');
}

function setPolicy(changes: Partial<OwnPolicy>): void {
  vi.spyOn(context, 'usePage').mockReturnValue({ policy: ownPolicy(changes), idle: {} as IdleSession });
}

const levels = (testid: string) => [...screen.getByTestId<HTMLSelectElement>(testid).options].map(({ value }) => value);

it('offers no separate tracks while the policy locks the access', async () => {
  setPolicy({ locked: ['recording_access'] });
  await openDialog({ attendee_access: 'hosts' });
  expect(levels('attendee-access')).toEqual(['hosts', 'play', 'download']);
  expect(levels('share-access')).toEqual(['play', 'download']);
});

it('lets someone who may no longer host only withhold a recording and stop sharing it', async () => {
  setPolicy({ rights: [] });
  const share = { audience: 'invitees', expires_at: null, url: '/shared' } as RecordingDetails['share'];
  await openDialog({ attendee_access: 'play', share });
  expect(levels('attendee-access')).toEqual(['hosts', 'play']);
  await click('stop-sharing');
  await server.received(`DELETE ${PATH}/share`);
  await isGone('stop-sharing');
  expect([textsOf('share-access'), textsOf('save-share')]).toEqual([[], []]);
});

it('lets a host release a withheld recording to its attendees', async () => {
  await openDialog({ attendee_access: 'hosts' });
  expect([textsOf('hosts-only'), await valueOf('share-access')]).toEqual([['Hosts only'], 'play']);
  await fill({ 'attendee-access': 'play' });
  expect(await server.received(`PUT ${PATH}/access`)).toEqual({ access: 'play' });
  await shows('attendee-access-saved', 'Saved');
  await isGone('hosts-only');
});

it('keeps showing the access that holds if the server refuses another', async () => {
  server.refuse(`PUT ${PATH}/access`, 404, { code: 'RECORDING_NOT_FOUND' });
  await openDialog({});
  await fill({ 'attendee-access': 'hosts' });
  await server.received(`PUT ${PATH}/access`);
  await showsAlert('recording');
  expect([await valueOf('attendee-access'), textsOf('attendee-access-saved')]).toEqual(['tracks', ['']]);
});

it('gives a link its own access, and says when that gives attendees more', async () => {
  server.respond(`PUT ${PATH}/share`, { audience: 'invitees', expires_at: null, url: '/link', access: 'download' });
  await openDialog({ attendee_access: 'play' });
  expect([await valueOf('share-access'), textsOf('share-exceeds')]).toEqual(['play', []]);
  await fill({ 'share-access': 'download' });
  await click('save-share');
  expect(await server.received(`PUT ${PATH}/share`)).toMatchObject({ audience: 'invitees', access: 'download' });
  await screen.findByTestId('share-link');
  await shows('share-exceeds', 'also shared');
});

it('offers a new link that only plays, whatever the attendees get', async () => {
  await openDialog({});
  expect([await valueOf('attendee-access'), await valueOf('share-access')]).toEqual(['tracks', 'play']);
});

it("keeps the access chosen for a new link when the attendees' access changes", async () => {
  await openDialog({ attendee_access: 'download' });
  await fill({ 'share-access': 'download', 'attendee-access': 'tracks' });
  await server.received(`PUT ${PATH}/access`);
  await shows('attendee-access-saved', 'Saved');
  expect(await valueOf('share-access')).toBe('download');
});
