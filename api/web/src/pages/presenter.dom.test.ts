import type { ChatEntry, RecordingInfo } from '@plenary/client';
import { fireEvent, render, screen, waitFor } from '@testing-library/svelte/pure';
import { expect, it, onTestFinished, vi } from 'vitest';

import type { Call } from '../call/call.svelte';
import FloatingActivity from '../call/floating/FloatingActivity.svelte';
import { closeOnBack } from '../call/panels/back';
import { loadPrefs } from '../storage/prefs';
import { joinAs, push, setMember, setSettings, STARTED_AT } from '../testing/call';
import { click, isGone, shows, textsOf, user } from '../testing/page';
import { singleKeys } from '../ui/single-keys.svelte';

const message = (id: string, fields: Partial<ChatEntry>): ChatEntry =>
  ({ id, participant_id: 'ada', participant_name: 'Ada', files: [], ...fields }) as ChatEntry;

async function adaSpeaksInRecording(role: string): Promise<Call> {
  const call = await joinAs(role);
  call.recordings.current = { id: 'one', status: 'active' } as RecordingInfo;
  await push({ type: 'speakers', speakers: ['ada', 'me'] });
  return call;
}

it('warns a host about a speaker who is not recorded, until they agree', async () => {
  const { recordings } = await adaSpeaksInRecording('host');
  await shows('left-out', "Ada isn't in the recording.");
  const ask = vi.spyOn(recordings.client, 'ask').mockResolvedValue();
  await click('left-out-ask');
  expect(ask).toHaveBeenCalledWith('ada');
  recordings.consents = { agreed: ['ada'], declined: [] };
  await isGone('left-out');
});

it('keeps the warning for a while after the last word, and drops it for good when dismissed', async () => {
  await adaSpeaksInRecording('host');
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  await push({ type: 'speakers', speakers: [] });
  await vi.advanceTimersByTimeAsync(14_000);
  expect(textsOf('left-out')).toHaveLength(1);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(textsOf('left-out')).toEqual([]);
  await push({ type: 'speakers', speakers: ['ada'] });
  await fireEvent.click(screen.getByTestId('left-out-dismiss'));
  await setMember('Ada', { spotlighted_at: STARTED_AT });
  expect(textsOf('left-out')).toEqual([]);
});

it('loads all answers if the list is truncated', async () => {
  const { recordings } = await joinAs('host');
  vi.spyOn(recordings.client, 'allConsents').mockResolvedValue({ agreed: ['bob'], declined: [] });
  recordings.current = { id: 'one', status: 'active' } as RecordingInfo;
  recordings.consents = { agreed: [], declined: [], more: true };
  await push({ type: 'speakers', speakers: ['ada'] });
  await shows('left-out', 'Ada');
});

it('warns no attendee', async () => {
  await adaSpeaksInRecording('attendee');
  expect(textsOf('left-out')).toEqual([]);
});

it('shows hands and chat in picture-in-picture and in the title, but no private text', async () => {
  const call = await joinAs('host');
  render(FloatingActivity, { call });
  call.chat.unread = [message('1', { message: 'Louder, please' }), message('2', { message: 'Secret', to: 'me' })];
  await setMember('Ada', { hand_raised_at: STARTED_AT });
  expect(textsOf('floating-activity', 'button')).toEqual([
    '1 raised hand Ada',
    'Ada Louder, please',
    'Private message to you',
  ]);
  expect(document.title).toMatch(/^✋ \(2\) Weekly/u);
});

it("passes only a clicker's keys from picture-in-picture to the page", async () => {
  const call = await joinAs('host');
  const floating = Object.assign(new EventTarget(), { document, close: () => undefined });
  call.floating.window = floating as Window;
  await screen.findByTestId('floating');
  const keys: string[] = [];
  const note = ({ key }: KeyboardEvent): void => void keys.push(key);
  addEventListener('keydown', note);
  onTestFinished(() => removeEventListener('keydown', note));
  for (const key of ['PageDown', 'm', 'PageUp']) floating.dispatchEvent(new KeyboardEvent('keydown', { key }));
  expect(keys).toEqual(['PageDown', 'PageUp']);
});

it('counts those who do not fit, and announces only a page that the user turns', async () => {
  const call = await joinAs('attendee');
  const members = Array.from({ length: 40 }, (_, at) => ({
    id: `p${at}`,
    name: `P${at}`,
    role: 'attendee',
    tracks: [],
  }));
  await push({ type: 'roster', revision: 99, changes: members.map((member) => ({ change: 'set', member })) });
  await shows('more-people', '+39 others');
  const announced = (): unknown => screen.getByLabelText('Pages').querySelector('[role=status]')?.textContent;
  expect(announced()).toBe('');
  await click('more-people', 'page-next');
  expect(call.openPanel).toBe('people');
  await waitFor(() => expect(announced()).toBe('2 / 3'));
});

it('gives the notices a row of their own while a screen is shared', async () => {
  await joinAs('attendee');
  const isDocked = (): boolean => screen.getByTestId('notices').closest('.docked') !== null;
  expect(isDocked()).toBe(false);
  await setMember('Ada', { tracks: [{ source: 'screen' }] });
  expect(isDocked()).toBe(true);
});

it('turns off single keys and their hints, but not the chords', async () => {
  const call = await joinAs('attendee');
  onTestFinished(() => void (singleKeys.isOn = true));
  const chooseMic = vi.spyOn(call.devices, 'chooseMic').mockResolvedValue();
  await user.keyboard('?');
  await click('single-keys');
  call.openDialog = undefined;
  await isGone('single-keys');
  await user.keyboard('move');
  expect([chooseMic.mock.calls, call.openDialog, loadPrefs().singleKeys]).toEqual([[], undefined, false]);
  expect(screen.getByTestId('notes-button').hasAttribute('aria-keyshortcuts')).toBe(false);
  await user.keyboard('{Control>}d{/Control}');
  expect(chooseMic).toHaveBeenCalledOnce();
});

it('offers to present a dropped PDF, unless the user may not present', async () => {
  const call = await joinAs('attendee');
  const attach = vi.spyOn(call.chat, 'attach').mockReturnValue();
  const drop = (name: string): void => {
    const files = [new File(['%PDF-'], name)];
    const items = files.map((file) => ({ kind: 'file', getAsFile: () => file, webkitGetAsEntry: () => null }));
    const dataTransfer = { types: ['Files'], files, items };
    document.body.dispatchEvent(
      Object.assign(new Event('drop', { bubbles: true, cancelable: true }), { dataTransfer }),
    );
  };
  drop('notes.txt');
  expect([attach.mock.calls.length, call.openDialog]).toEqual([1, undefined]);
  drop('Talk.PDF');
  expect([attach.mock.calls.length, call.openDialog]).toEqual([1, 'slides']);
  call.openDialog = undefined;
  await setSettings({ denied: ['share_screen'] });
  drop('Talk.pdf');
  expect([attach.mock.calls.length, call.openDialog]).toEqual([2, undefined]);
});

it('closes a sheet on Back, but not because the previous sheet removed its history entry', async () => {
  const goBack = (): void => {
    history.replaceState(null, '');
    dispatchEvent(new PopStateEvent('popstate'));
  };
  const back = vi.spyOn(history, 'back').mockReturnValue();
  const close = vi.fn();
  const stopFirst = closeOnBack(close);
  await waitFor(() => expect(history.state).toEqual({ panel: true }));
  stopFirst();
  const stopSecond = closeOnBack(close);
  goBack();
  await waitFor(() => expect(history.state).toEqual({ panel: true }));
  expect(close).not.toHaveBeenCalled();
  goBack();
  stopSecond();
  expect([close.mock.calls.length, back.mock.calls.length]).toEqual([1, 1]);
});
