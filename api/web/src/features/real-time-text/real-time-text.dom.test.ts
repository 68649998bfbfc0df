import { cleanup, screen, waitFor } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { joinAs, push, setSettings, STARTED_AT } from '../../testing/call';
import { announcements, announces, click, hasFocus, isGone, shows, textsOf, user, valueOf } from '../../testing/page';

const hear = (text: string, finished = false): Promise<void> =>
  push({ type: 'real_time_text', participant: 'ada', name: 'Ada', line: 1, text, finished });
const finishedLines = (): string[] => textsOf('typed-lines', '[data-finished=true]');

it('appears unasked, marks the typist as a speaker, and announces only the finished line', async () => {
  const call = await joinAs('attendee');
  await hear('Good mor');
  await shows('typed-line', 'Ada: Good mor');
  expect([call.roster.speakers, call.view.speaker]).toEqual([['ada'], 'ada']);
  screen.getByRole('group', { name: /^Ada.*speaking/u });
  expect(document.activeElement).toBe(screen.getByRole('main'));
  await hear('Good morning', true);
  await announces('Ada typed: Good morning');

  const stored = { id: '1-0', name: 'Ada', text: 'Good morning', start: STARTED_AT, end: STARTED_AT };
  await push({ type: 'captions', captions: [{ ...stored, source: 'person', real_time_text: true }] });
  expect([announcements().length, call.captions.recent, call.notices.shown]).toEqual([1, [], []]);
  await vi.advanceTimersByTimeAsync(60_000);
  await isGone('real-time-text');
  expect(call.roster.speakers).toEqual([]);
});

it('finishes a line on Enter, after a pause, and on closing', async () => {
  await joinAs('attendee');
  await user.keyboard('y');
  await hasFocus('real-time-field');
  await user.keyboard('One{Enter}Two');
  await vi.advanceTimersByTimeAsync(10_000);
  await user.keyboard('Three{Escape}');
  await isGone('real-time-text');
  await user.keyboard('y');
  await waitFor(() => expect(finishedLines()).toEqual(['You: One', 'You: Two', 'You: Three']));
  expect(await valueOf('real-time-field')).toBe('');
});

it('has a field only for those who may unmute', async () => {
  await joinAs('attendee');
  await hear('Hi');
  await click('start-typing');
  await user.keyboard('Cut');
  await setSettings({ denied: ['unmute'] });
  await shows('may-not-type', 'when you may unmute');
  expect([textsOf('real-time-field'), textsOf('typed-line'), finishedLines()]).toEqual([
    [],
    ['Ada: Hi', 'You: Cut'],
    [],
  ]);
});

it('does not take the rest of a sentence for shortcuts when the field disappears', async () => {
  const call = await joinAs('attendee');
  await user.keyboard('y');
  await hasFocus('real-time-field');
  await user.keyboard('One m');
  await setSettings({ denied: ['unmute'] });
  await hasFocus('real-time-text');
  await user.keyboard('ore{Escape}');
  await isGone('real-time-text');
  expect([call.openDialog, call.openPanel]).toEqual([undefined, undefined]);
});

it('continues after a reload', async () => {
  const before = await joinAs('attendee');
  await hear('Hi', true);
  await user.keyboard('y');
  await user.keyboard('Hel');
  dispatchEvent(new Event('pagehide'));
  cleanup();
  before.dispose();
  await joinAs('attendee');
  await hasFocus('real-time-field');
  await user.keyboard('lo{Enter}');
  await waitFor(() => expect(finishedLines()).toEqual(['Ada: Hi', 'You: Hello']));
});
