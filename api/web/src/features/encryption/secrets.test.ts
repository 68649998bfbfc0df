import { beforeEach, expect, it, vi } from 'vitest';

import type * as Secrets from '../../storage/secrets';
import {
  forgetSecret,
  forgetSecrets,
  isDamaged,
  linkWith,
  loadOffered,
  loadSecret,
  saveKeyOfLink,
  saveSecret,
} from '../../storage/secrets';
import { isStrong, newChoice, readSecret, secretOf } from './new-secret';

const KEY = `${'Ab-_9'.repeat(8)}xyA`;
const OTHER_KEY = KEY.replace('A', 'B');
const CODE = 'abc-defg-hij';
const SITE = 'https://meet.example.org/m';

let stored: Map<string, string>;

beforeEach(() => {
  stored = new Map();
  vi.stubGlobal('localStorage', { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) });
  forgetSecrets();
});

async function nextPage(): Promise<typeof Secrets> {
  vi.resetModules();
  return import('../../storage/secrets');
}

it('keeps a secret for the next page, until it is forgotten', async () => {
  saveKeyOfLink('meeting_1', `#token=a.b&key=${KEY}`);
  saveSecret('meeting_2', { passphrase: 'p' });
  forgetSecret('meeting_2');
  const next = await nextPage();
  expect([next.loadSecret('meeting_1'), next.loadSecret('meeting_2')]).toEqual([{ key: KEY }, undefined]);
  next.forgetSecrets();
  expect([...stored.values()].join()).not.toContain(KEY);
});

it('works without storage', () => {
  vi.stubGlobal('localStorage', undefined);
  saveKeyOfLink('meeting_1', `#key=${KEY}).`);
  expect(loadSecret('meeting_1')).toEqual({ key: KEY });
});

it('keeps a damaged key only if there is no other', () => {
  saveKeyOfLink('meeting_1', '#key=Ab');
  expect(loadSecret('meeting_1')).toEqual({ key: 'Ab' });
  saveKeyOfLink('meeting_1', `#key=${KEY}`);
  saveKeyOfLink('meeting_1', '#key=Ab');
  expect(loadSecret('meeting_1')).toEqual({ key: KEY });
});

it.each([{ key: KEY }, { passphrase: 'p' }])(
  'keeps %o and the key of another link until one is chosen',
  async (own) => {
    saveSecret('meeting_1', own);
    saveKeyOfLink('meeting_1', `#key=${OTHER_KEY}`, CODE);
    const next = await nextPage();
    next.saveKeyOfLink('meeting_1', '', CODE);
    expect([next.loadSecret('meeting_1'), next.loadOffered('meeting_1')]).toEqual([own, { key: OTHER_KEY }]);
    next.saveSecret('meeting_1', own);
    expect([...stored.values()].join()).not.toContain(OTHER_KEY);
  },
);

it('offers no choice for the same key', () => {
  saveSecret('meeting_1', { key: KEY });
  saveKeyOfLink('meeting_1', `#key=${KEY}`, CODE);
  expect(loadOffered('meeting_1')).toBeUndefined();
});

it('keeps the secret of a short link when the server resolves it to another meeting, until it is forgotten', async () => {
  saveKeyOfLink('meeting_1', '', CODE);
  saveSecret('meeting_1', { passphrase: 'p' });
  const second = await nextPage();
  second.saveKeyOfLink('meeting_2', '', CODE);
  expect(second.loadSecret('meeting_2')).toEqual({ passphrase: 'p' });
  second.forgetSecret('meeting_2');
  const third = await nextPage();
  third.saveKeyOfLink('meeting_2', '', CODE);
  expect(third.loadSecret('meeting_2')).toBeUndefined();
});

it('asks if a short link leads to a meeting with another secret', async () => {
  saveSecret('meeting_2', { key: OTHER_KEY });
  saveKeyOfLink('meeting_1', `#key=${KEY}`, CODE);
  const next = await nextPage();
  next.saveKeyOfLink('meeting_2', '', CODE);
  expect(next.loadOffered('meeting_2')).toEqual({ key: KEY });
});

it('puts a key into a link, but never a passphrase', () => {
  expect([{ key: KEY }, { passphrase: 'p' }].map((secret) => linkWith('L', secret))).toEqual([`L#key=${KEY}`, 'L']);
});

it.each([
  [`${SITE}/meeting_1#key=${KEY}`, { key: KEY }],
  [`Join: ${SITE}/abc-defg-hij#key=${KEY}.`, { key: KEY }],
  [' five words that nobody guesses ', { passphrase: 'five words that nobody guesses' }],
  [`${SITE}/meeting_1#key=${KEY.slice(1)}`, 'damaged'],
  [`${SITE}/abc-defg-hij`, 'noKey'],
  [`${SITE}/meeting_1#invitation=a.b`, 'noKey'],
  [`${SITE}/meeting_2#key=${KEY}`, 'otherMeeting'],
  [`${SITE}/zzz-defg-hij#key=${KEY}`, 'otherMeeting'],
])('reads %s', (entered, expected) => {
  expect(readSecret(entered, 'meeting_1', 'abc-defg-hij')).toEqual(expected);
});

it('suggests a usable key and a strong passphrase, and refuses weak ones', () => {
  expect(isDamaged(secretOf(newChoice()))).toBe(false);
  expect(newChoice().passphrase).toMatch(/^[a-z2-9]{4}(?:-[a-z2-9]{4}){4}$/u);
  expect(['correct horse battery staple', 'Summer2025!', 'abcabc'.repeat(5)].map(isStrong)).toEqual([
    true,
    false,
    false,
  ]);
});
