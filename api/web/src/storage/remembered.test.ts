import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { forgetPeople, rememberedPeople, rememberPerson, type Person } from './remembered';

const person = (name: string, token = `token of ${name}`): Person => ({
  participant: `participant_${name}`,
  name,
  token,
});
const names = (meeting: string): string[] => rememberedPeople(meeting).map(({ name }) => name);

beforeEach(() => {
  const stored = new Map<string, string>();
  vi.stubGlobal('localStorage', {
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => void stored.set(key, value),
  });
});
afterEach(() => {
  vi.unstubAllGlobals();
  vi.useRealTimers();
});

it('has one token for each participant of a meeting', () => {
  rememberPerson('m1', person('Kim'), undefined);
  rememberPerson('m1', person('Bob'), null);
  rememberPerson('m1', person('Kim', 'new'), null);
  expect([rememberedPeople('m1'), rememberedPeople('m2')]).toEqual([[person('Kim', 'new'), person('Bob')], []]);
});

it('does not remember again who was forgotten in another tab', () => {
  rememberPerson('m1', person('Kim'), undefined);
  forgetPeople(({ name }) => name === 'Kim');
  rememberPerson('m1', person('Kim'), person('Kim'));
  expect(names('m1')).toEqual([]);
});

it('keeps the latest eight people of a meeting, for 30 days', () => {
  vi.useFakeTimers();
  rememberPerson('m2', person('Kim'), undefined);
  for (const name of 'abcdefghi') rememberPerson('m1', person(name), null);
  expect([names('m1').join(''), names('m2')]).toEqual(['ihgfedcb', ['Kim']]);
  vi.advanceTimersByTime(30 * 24 * 3600 * 1000);
  expect(names('m1')).toEqual([]);
});

it('ignores invalid stored data', () => {
  for (const stored of ['{', '7', '[null]']) {
    localStorage.setItem('plenary.people', stored);
    expect(names('m1')).toEqual([]);
  }
});
