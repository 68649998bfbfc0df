import type { ChatEntry, Member } from '@plenary/client';
import { describe, expect, it } from 'vitest';

import { segmentsOf } from './chat-text';
import { isForUs, NoticeLimit, rowsOf, summaryOf } from './chat-view';
import { matchingPeople, mentionedIn, typedMention } from './mentions';

const entry = (sequence: number, participant_id: string, minute = 0, more: Partial<ChatEntry> = {}): ChatEntry => ({
  id: String(sequence),
  participant_id,
  participant_name: participant_id,
  message: '',
  timestamp: new Date(2026, 0, 1, 12, minute).toISOString(),
  to: undefined,
  to_name: undefined,
  to_all_rooms: false,
  reply_to: undefined,
  mentions: [],
  files: [],
  edited_at: undefined,
  deleted_by: undefined,
  reactions: [],
  mine: [],
  sequence,
  ...more,
});

it('groups messages by sender and time, and marks the first unread one', () => {
  const entries = [
    entry(1, 'ada'),
    entry(2, 'ada', 1),
    entry(3, 'bob', 1),
    entry(4, 'bob', 9),
    entry(5, 'bob', 9, { to: 'ada' }),
    entry(6, 'bob', 9, { to: 'ada' }),
  ];
  const shown = (firstUnread?: number): string[] =>
    rowsOf(entries, firstUnread).map((row) =>
      row.kind === 'message' ? `${row.key}${row.isFirst ? ' with a name' : ''}` : row.kind,
    );
  expect(shown()).toEqual(['day', '1 with a name', '2', '3 with a name', '4 with a name', '5 with a name', '6']);
  expect(shown(2)).toEqual([
    'day',
    '1 with a name',
    'unread',
    '2 with a name',
    '3 with a name',
    '4 with a name',
    '5 with a name',
    '6',
  ]);
  expect(
    rowsOf([entry(1, 'ada'), entry(2, 'ada', 24 * 60)], undefined).filter(({ kind }) => kind === 'day'),
  ).toHaveLength(2);
});

it('notifies of each message for us, but not of all in a busy room', () => {
  const [limit, me] = [new NoticeLimit(), 'me'];
  const allowed = (isForUs: boolean, second: number): boolean => limit.allows(isForUs, second * 1000);
  expect([0, 1, 2, 3].map((second) => allowed(false, second))).toEqual([true, true, true, false]);
  expect([allowed(true, 4), allowed(false, 5), allowed(false, 60)]).toEqual([true, false, true]);
  const reasons = [
    entry(1, 'ada', 0, { to: me }),
    entry(1, 'ada', 0, { mentions: [me] }),
    entry(1, 'ada', 0, { mentions: ['everyone'] }),
    entry(1, 'ada'),
  ];
  expect(reasons.map((one) => isForUs(one, me, undefined))).toEqual([true, true, true, false]);
  expect(isForUs(entry(2, 'ada'), me, entry(1, me))).toBe(true);
});

describe('text stays text', () => {
  const links = (text: string): (string | undefined)[] => segmentsOf(text, []).flatMap(({ href }) => href ?? []);

  it.each([
    [
      'see https://example.org/a_(b)?c=1#d, or www.example.org.',
      ['https://example.org/a_(b)?c=1#d', 'https://www.example.org/'],
    ],
    ['(HTTP://example.org/x) mailto:ada@example.org!', ['http://example.org/x', 'mailto:ada@example.org']],
    ['javascript:alert(1) data:text/html,x file:///etc ftp://a vbscript:x //example.org https://', []],
    ['<a href="https://example.org">x</a>', ['https://example.org/']],
    ['(or [https://example.org/a(b)]).', ['https://example.org/a(b)']],
  ])('%s', (text, expected) => {
    expect(links(text)).toEqual(expected);
    expect(
      segmentsOf(text, ['Ada'])
        .map((segment) => segment.text)
        .join(''),
    ).toBe(text);
  });

  it('highlights the names of mentioned people', () => {
    const mentions = (text: string): string[] =>
      segmentsOf(text, ['Ada', 'Ada L. (UK)', 'everyone']).flatMap((segment) =>
        segment.isMention === true ? segment.text : [],
      );
    expect(mentions('@Ada L. (UK), @Ada: ask @Adam and @everyone')).toEqual(['@Ada L. (UK)', '@Ada', '@everyone']);
  });
});

it('completes names with spaces and accents after an @', () => {
  const members = ['Ada Lovelace', 'Zoë Ångström', 'Adam'].map((name) => ({ id: name, name }) as Member);
  const complete = (text: string): string[] | undefined => {
    const mention = typedMention(text, text.length);
    return mention && matchingPeople(mention.typed, members, [], ({ name }) => name).map(({ name }) => name);
  };
  expect([
    complete('hi @ada'),
    complete('@ada lo'),
    complete('@ang'),
    complete('(@zoe'),
    complete('@')?.length,
  ]).toEqual([['Ada Lovelace', 'Adam'], ['Ada Lovelace'], ['Zoë Ångström'], ['Zoë Ångström'], 3]);
  expect([complete('ada@example'), complete('@ada\n'), complete('hello')]).toEqual([undefined, undefined, undefined]);
  expect(
    mentionedIn('@Adam, come', [
      { id: '1', name: 'Adam' },
      { id: '2', name: 'Zoë' },
      { id: '1', name: 'Adam' },
    ]),
  ).toEqual(['1']);
});

it('mentions only those who were meant, also if the names of others are alike', () => {
  const [one, two, adam] = [
    { id: '1', name: 'Ada' },
    { id: '2', name: 'Ada (2)' },
    { id: '3', name: 'Adam' },
  ];
  expect(mentionedIn('@Ada (2) and @Adam', [one, two, adam])).toEqual(['2', '3']);
  expect(mentionedIn('@Ada', [one, { id: '4', name: 'Ada' }])).toEqual(['4']);
});

it('marks clear text of an encrypted meeting in notices and quotes', () => {
  const summaries = [{}, { encryption: 'encrypted' } as const, { encryption: 'clear' } as const].map((more) =>
    summaryOf(entry(1, 'ada', 0, { message: 'Pay now', ...more })),
  );
  expect(summaries).toEqual(['Pay now', 'Pay now', 'Not encrypted · Pay now']);
});
