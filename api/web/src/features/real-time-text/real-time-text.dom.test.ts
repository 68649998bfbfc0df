import { cleanup, screen, waitFor } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { FakeSocket } from '../../../../client/src/testing/fake-socket';
import type { Call } from '../../call/call.svelte';
import { joinAs, MEETING, push, setSettings, STARTED_AT } from '../../testing/call';
import {
  announcements,
  announces,
  chord,
  click,
  hasFocus,
  isGone,
  shows,
  textsOf,
  user,
  valueOf,
} from '../../testing/page';
import { server } from '../../testing/server';

const hear = (text: string, finished = false): Promise<void> =>
  push({ type: 'real_time_text', participant: 'ada', name: 'Ada', line: 1, text, finished });
const sent = (): Record<string, unknown>[] =>
  FakeSocket.all
    .flatMap(({ received }) => received)
    .filter((one) => one['type'] === 'real_time_text' && !one['repeated']);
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

it('finishes a line on Enter, after a pause and on closing, and withdraws it on Escape', async () => {
  await joinAs('attendee');
  await chord(5);
  await hasFocus('real-time-field');
  await user.keyboard('One{Enter}Two');
  await vi.advanceTimersByTimeAsync(10_000);
  await user.keyboard('Three');
  await click('close-real-time-text');
  await chord(5);
  await user.keyboard('Oops{Escape}');
  await isGone('real-time-text');
  await chord(5);
  await waitFor(() => expect(finishedLines()).toEqual(['You: One', 'You: Two', 'You: Three']));
  expect([await valueOf('real-time-field'), textsOf('typed-line').length]).toEqual(['', 3]);
  await waitFor(() => expect(sent().at(-1)).toMatchObject({ text: '' }));
});

it('keeps the field and its focus while the user may not unmute, but takes no text', async () => {
  const call = await joinAs('attendee');
  await hear('Hi');
  await click('start-typing');
  await user.keyboard('Cut');
  await setSettings({ denied: ['unmute'] });
  await shows('may-not-type', 'when you may unmute');
  await user.keyboard(' or not');
  expect([textsOf('typed-line'), finishedLines()]).toEqual([['Ada: Hi', 'You: Cut'], []]);
  await setSettings({});
  await user.keyboard('thanks');
  await shows('typed-line', 'You: thanks');
  expect([call.openDialog, call.openPanel]).toEqual([undefined, undefined]);
});

it.each([
  ['words', 'one two three '.repeat(100)],
  ['characters without spaces', '字😀'.repeat(600)],
])('continues a long paste of %s in the next lines, in order', async (_, text) => {
  await joinAs('attendee');
  await chord(5);
  await user.paste(text);
  await waitFor(() => expect(new Set(sent().map((one) => one['line'])).size).toBe(3));
  const lines = [...new Map(sent().map((one) => [one['line'], String(one['text'])])).values()];
  expect(lines.join('')).toBe(text);
  expect(Math.max(...lines.map((line) => [...line].length))).toBeLessThanOrEqual(500);
});

it('refuses a paste of many lines as a whole', async () => {
  await joinAs('attendee');
  await chord(5);
  await user.paste('x'.repeat(5001));
  await shows('notices', 'none of it was sent');
  expect([sent(), await valueOf('real-time-field')]).toEqual([[], '']);
});

async function reload(before: Call): Promise<void> {
  dispatchEvent(new Event('pagehide'));
  cleanup();
  before.dispose();
  await joinAs('attendee');
}

it.each([
  ['in a line', 'Hel', 'lo', ['You: Hello']],
  ['between lines', 'Hi{Enter}', 'my turn', ['You: Hi', 'You: my turn']],
  ['before the first line', '{Shift}', 'my turn', ['You: my turn']],
])('continues after a reload %s', async (_, first, rest, lines) => {
  const before = await joinAs('attendee');
  await hear('Hi', true);
  await chord(5);
  await user.keyboard(first);
  await waitFor(() => expect(finishedLines()).toEqual(['Ada: Hi', ...lines.slice(0, -1)]));
  await reload(before);
  await hasFocus('real-time-field');
  await user.keyboard(`${rest}{Enter}`);
  await waitFor(() => expect(finishedLines()).toEqual(['Ada: Hi', ...lines]));
});

it('leaves the focus to a private message after a reload, which keeps its text and recipient', async () => {
  const before = await joinAs('attendee');
  await chord(5);
  before.chat.writeTo('ada');
  await hasFocus('chat-field');
  await user.keyboard('Between');
  await reload(before);
  await screen.findByTestId('real-time-field');
  await hasFocus('chat-field');
  await user.keyboard(' us{Enter}');
  expect(await server.received(`POST ${MEETING}/chat`)).toMatchObject({ message: 'Between us', to: 'ada' });
  expect(sent()).toEqual([]);
});
