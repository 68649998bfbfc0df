import type { PollInfo } from '@plenary/client';
import { render, screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import CaptionLines from '../features/captions/CaptionLines.svelte';
import { joinAs, push, setMember } from '../testing/call';
import { announcements, announces, textsOf, user } from '../testing/page';

const options = [{ text: 'Monday' }, { text: 'Friday' }];
const POLL = { id: 'poll_1', question: 'Which day?', kind: 'single', status: 'open', options } as PollInfo;

it('announces a notice as one sentence, outside the notice', async () => {
  const { notices } = await joinAs('attendee');
  notices.show({ key: 'a', title: 'Ada', text: 'Good morning' });
  notices.show({ key: 'b', title: "You're muted.", text: 'Tap here.' });
  await announces("You're muted. Tap here.");
  expect(announcements()).toEqual(['Ada: Good morning', "You're muted. Tap here."]);
  expect(screen.getByTestId('notices').closest('[role=status], [aria-live]')).toBeNull();
});

it.each([undefined, 'activities'])('announces each step of a poll once, with the panel %s', async (panel) => {
  const call = await joinAs('attendee');
  call.openPanel = panel;
  const results = { voters: 1, votes: [1, 0] } as NonNullable<PollInfo['results']>;
  for (const step of [{}, { voted: true }, { voted: true, status: 'closed' }, { status: 'closed', results }] as const)
    await push({ type: 'polls', polls: [{ ...POLL, ...step }] });
  await announces('Poll results are available: Which day?');
  expect(announcements().slice(0, -1)).toEqual(['New poll: Which day?', 'Poll closed: Which day?']);
});

it("announces others' screens, the answer to the user's question, and the end of a pause", async () => {
  await joinAs('attendee');
  await setMember('Ada', { tracks: [{ source: 'screen', muted: false }] });
  await setMember('Ada');
  const question = { id: 'q', text: 'Why?', asked_at: '', status: 'open', votes: 0, own: true } as const;
  await push({ type: 'questions', questions: [question] });
  await push({ type: 'questions', questions: [{ ...question, answer: 'Because.' }] });
  for (const state of ['paused', 'live'] as const) await push({ type: 'meeting', state });
  await announces('The meeting continues.');
  expect(announcements().slice(0, -1)).toEqual([
    'Ada is sharing their screen.',
    'Ada stopped sharing their screen.',
    'Answer to your question “Why?”: Because.',
  ]);
});

it('names the chords on their buttons, and runs them also in a text field', async () => {
  const call = await joinAs('attendee');
  const chords = ['hand', 'open-chat', 'open-people'].map((id) =>
    screen.getByTestId(id).getAttribute('aria-keyshortcuts'),
  );
  expect(chords).toEqual(['Control+Shift+1', 'Control+Shift+2', 'Control+Shift+3']);
  await user.keyboard('{Control>}{Shift>}[Digit2]{/Shift}{/Control}');
  (await screen.findByRole('textbox')).focus();
  await user.keyboard('{Control>}{Shift>}[Digit3]{/Shift}{/Control}');
  expect(call.openPanel).toBe('people');
});

it('gives a caption without a speaker a name', () => {
  render(CaptionLines, { lines: [{ name: '', text: 'Hello' }], size: 'medium' });
  expect(textsOf('caption-lines')).toEqual(['Someone:Hello']);
});
