import type { Invitee } from '@plenary/client';
import { expect, it, vi } from 'vitest';

import { PeoplePicker } from './people-picker.svelte';

const USERS = ['ada', 'adam'].map((id) => ({ id, name: id, email: `${id}@x.org`, role: '', profile_image: '' }));

function setUp(): { picker: PeoplePicker; ids: () => string[] } {
  const people: Invitee[] = [];
  const server = {
    findPeople: (query: string) => Promise.resolve(USERS.filter(({ id }) => id.startsWith(query.split('@')[0] ?? ''))),
    readAddresses: (text: string) => {
      if (text.includes('offline')) return Promise.reject(new Error('no connection'));
      const parts = text.split('\n');
      const found = parts.filter((part) => part.includes('@')).map((email) => ({ name: '', email }));
      return Promise.resolve({ people: found, invalid: parts.filter((part) => !part.includes('@')) });
    },
  };
  const chosen = {
    has: ({ email }: Invitee) => people.some((one) => one.email === email),
    add: (one: Invitee) => void people.push(one),
  };
  return { picker: new PeoplePicker(server, chosen), ids: () => people.map(({ id }) => id) };
}

it('takes a name with Enter only if it is unambiguous or selected', async () => {
  const { picker, ids } = setUp();
  picker.type('ad');
  await picker.confirm();
  expect([ids(), picker.suggestions.length]).toEqual([[], 2]);
  picker.move(1);
  await picker.confirm();
  picker.type('ad');
  await picker.confirm();
  expect(ids()).toEqual(['adam', 'ada']);
});

it('never replaces a typed address with a suggestion', async () => {
  const { picker, ids } = setUp();
  picker.type('ad@x.org');
  await picker.search();
  await picker.confirm();
  expect(ids()).toEqual(['ad@x.org']);
});

it('loses neither what is not an address nor what the server could not read', async () => {
  const { picker, ids } = setUp();
  await picker.commit('a@x.org\nBob');
  expect([ids(), picker.invalid]).toEqual([['a@x.org'], ['Bob']]);
  await picker.commit('b@x.org\noffline');
  expect([picker.text, picker.error]).toEqual(['b@x.org; offline', expect.stringContaining('no connection')]);
});

it('takes only addresses from a user who may not search', async () => {
  const server = { findPeople: vi.fn(), readAddresses: vi.fn().mockResolvedValue({ people: [], invalid: ['ada'] }) };
  const picker = new PeoplePicker(server, { has: () => false, add: vi.fn() }, false);
  picker.type('ada');
  await picker.search();
  await picker.confirm();
  expect(server.findPeople).not.toHaveBeenCalled();
  expect(picker.invalid).toEqual(['ada']);
});
