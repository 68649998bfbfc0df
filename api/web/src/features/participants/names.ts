// Adds numbers to duplicate names, in order of arrival. Pure.

export interface Named {
  id: string;
  name: string;
  /** The person is a guest. */
  unverified?: boolean | undefined;
  /** The person has joined by telephone. */
  telephone?: boolean | undefined;
}

export interface NumberedName {
  name: string;
  number: number;
}

export class DistinctNames {
  /** All numbers ever assigned, by participant id. A number is never reused, even after its owner has left. */
  readonly #given = new Map<string, { key: string; number: number }>();
  /** The last number assigned for each name. */
  readonly #last = new Map<string, number>();
  /** Caches `normalised`, which is slow for a thousand names and would run on every roster change. */
  readonly #normalised = new Map<string, string>();
  #numbers: ReadonlyMap<string, NumberedName> = new Map();

  /**
   * Returns a number for each person whose name could be confused with another name in the list, by id. An unchanged
   * result is the same map, so that the page doesn't compute all names again.
   */
  numbersFor(people: Iterable<Named>): ReadonlyMap<string, NumberedName> {
    const groups = new Map<string, Named[]>();
    // Remove duplicates: a person can be listed twice, for example while being admitted.
    for (const person of new Map([...people].map((one) => [one.id, one])).values()) {
      const key = this.#normalised.get(person.name) ?? normalised(person.name);
      this.#normalised.set(person.name, key);
      const group = groups.get(key);
      if (group === undefined) groups.set(key, [person]);
      else group.push(person);
    }
    const shared = [...groups].filter(([, group]) => group.length > 1);
    const numbers = new Map(
      shared.flatMap(([key, group]) =>
        group.map(({ id, name }) => [id, { name, number: this.#numberOf(id, key) }] as const),
      ),
    );
    const before = this.#numbers;
    const isKnown = ([id, { name, number }]: [string, NumberedName]): boolean =>
      before.get(id)?.name === name && before.get(id)?.number === number;
    if (numbers.size !== before.size || ![...numbers].every(isKnown)) this.#numbers = numbers;
    return this.#numbers;
  }

  #numberOf(id: string, key: string): number {
    const given = this.#given.get(id);
    if (given?.key === key) return given.number;
    const number = (this.#last.get(key) ?? 0) + 1;
    this.#last.set(key, number);
    this.#given.set(id, { key, number });
    return number;
  }
}

/**
 * Normalises a name so that confusable names are equal. Ignores case, extra spaces, invisible characters and a
 * trailing number.
 */
function normalised(name: string): string {
  const visible = name
    .normalize('NFKC')
    .replace(/\p{Cf}/gu, '')
    .replace(/\s+/gu, ' ');
  return visible
    .replace(/ ?\(\p{Nd}+\) ?$/u, '')
    .trim()
    .toLowerCase();
}
