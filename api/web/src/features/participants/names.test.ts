import { expect, it } from 'vitest';

import { DistinctNames, type Named } from './names';

const person = (id: string, name: string): Named => ({ id, name });

/** The names as they are shown, in the order of the list. */
function shown(names: DistinctNames, people: Named[]): string[] {
  const numbers = names.numbersFor(people);
  return people.map(({ id, name }) => `${name}${numbers.has(id) ? ` ${String(numbers.get(id)?.number)}` : ''}`);
}

it('numbers people with the same name, and nobody else', () => {
  expect(shown(new DistinctNames(), [person('a', 'Ada'), person('b', 'Bob'), person('c', 'Ada')])).toEqual([
    'Ada 1',
    'Bob',
    'Ada 2',
  ]);
});

it('never gives the number of one person to another', () => {
  const names = new DistinctNames();
  const [first, second, third, fourth] = ['1', '2', '3', '4'].map((id) => person(id, 'Ada')) as [
    Named,
    Named,
    Named,
    Named,
  ];
  expect(shown(names, [first, second, third])).toEqual(['Ada 1', 'Ada 2', 'Ada 3']);
  expect(shown(names, [second, third])).toEqual(['Ada 2', 'Ada 3']);
  expect(shown(names, [third])).toEqual(['Ada']);
  expect(shown(names, [third, fourth])).toEqual(['Ada 3', 'Ada 4']);
  // Assigned numbers don't depend on the order of the list.
  expect(shown(names, [fourth, first, third])).toEqual(['Ada 4', 'Ada 1', 'Ada 3']);
  expect(shown(names, [person('3', 'Bob'), first, person('5', 'Bob')])).toEqual(['Bob 1', 'Ada', 'Bob 2']);
});

it('counts names that only look different to a computer, or imitate a number', () => {
  const imitations = ['Ada', 'ADA ', 'A\u200bda', 'Ａｄａ', 'Ada (2)'].map((name, index) =>
    person(String(index), name),
  );
  expect(new DistinctNames().numbersFor(imitations).size).toBe(5);
  expect(new DistinctNames().numbersFor([person('a', 'Ada'), person('b', 'Adá')]).size).toBe(0);
});

it('counts somebody once who is in two lists', () => {
  expect(new DistinctNames().numbersFor([person('a', 'Ada'), person('a', 'Ada')]).size).toBe(0);
});

it('returns the same map while no number changes', () => {
  const names = new DistinctNames();
  const twins = [person('a', 'Ada'), person('b', 'Ada')];
  const numbers = names.numbersFor(twins);
  expect(names.numbersFor([...twins, person('c', 'Bob')])).toBe(numbers);
  expect(names.numbersFor([person('a', 'ada'), person('b', 'Ada')])).not.toBe(numbers);
});
