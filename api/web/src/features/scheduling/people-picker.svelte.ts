// The state of the field that adds invitees: its text, the suggestions for it, and what was not an address.
import type { Invitee, Scheduling } from '@plenary/client';

import { schedulingText } from './en-portal';
import { schedulingError } from './errors';

const words = schedulingText.people;

const SUGGESTIONS = 6;
/** The lengths of a query that the server accepts, in characters. */
const QUERY = { min: 2, max: 500 };

export interface Chosen {
  has(person: Invitee): boolean;
  add(person: Invitee): void;
}

export class PeoplePicker {
  text = $state('');
  suggestions = $state.raw<Invitee[]>([]);
  /** The position of the suggestion that Enter chooses, or -1. */
  active = $state(-1);
  /** The entries that are not addresses. They stay until the user corrects or ignores them. */
  invalid = $state.raw<string[]>([]);
  status = $state('');
  error = $state('');
  /** Texts are read in the order in which they were entered. */
  #reading = Promise.resolve();

  constructor(
    private readonly server: Pick<Scheduling, 'findPeople' | 'readAddresses'>,
    private readonly chosen: Chosen,
    /** Without the right to search for users, the field takes only addresses. */
    readonly maySearch = true,
  ) {}

  async search(): Promise<void> {
    const { text } = this;
    const query = text.trim();
    if (!this.maySearch || query.length < QUERY.min || query.length > QUERY.max) return this.close();
    // Addresses can still be entered if the search fails.
    const users = await this.server.findPeople(query, 50).catch(() => []);
    if (text !== this.text) return;
    const found = users.map(({ id, name, email }): Invitee => ({ id, name, email: email || null, role: 'attendee' }));
    this.suggestions = found.filter((person) => !this.chosen.has(person)).slice(0, SUGGESTIONS);
    // A typed address must not be replaced with a similar one, unless the user selects it.
    const isAddress = query.includes('@');
    this.active = isAddress || this.suggestions.length === 0 ? -1 : 0;
    this.status = isAddress && this.suggestions.length === 0 ? '' : words.found(this.suggestions.length);
  }

  /** Takes new text. Until its suggestions arrive, Enter must not choose an outdated one. */
  type(text: string): void {
    [this.text, this.active, this.status] = [text, -1, ''];
  }

  close(): void {
    [this.suggestions, this.active] = [[], -1];
  }

  move(step: 1 | -1): void {
    const { length } = this.suggestions;
    if (length > 0) this.active = (Math.max(this.active, step === 1 ? -1 : 0) + step + length) % length;
  }

  choose(person: Invitee): void {
    this.text = '';
    this.close();
    // A person who has no account yet is invited by address, like a pasted one, so that their name is kept.
    this.#add([{ ...person, id: person.id.startsWith('mailto:') ? (person.email ?? person.id) : person.id }]);
  }

  /** Handles Enter: adds the selected suggestion, the only match of a name, or the typed addresses. */
  async confirm(): Promise<void> {
    const { text } = this;
    const selected = this.suggestions[this.active];
    if (selected) return this.choose(selected);
    if (text.includes('@') || !this.maySearch) return this.commit();
    await this.search();
    const [first, second] = this.suggestions;
    if (text === this.text && first && !second) this.choose(first);
  }

  /** Adds the addresses in the field, or in `text`. Resolves when everything entered so far has been read. */
  commit(text = this.text): Promise<void> {
    this.text = '';
    this.close();
    if (text.trim() !== '') this.#reading = this.#reading.then(() => this.#read(text));
    return this.#reading;
  }

  async #read(text: string): Promise<void> {
    try {
      const { people, invalid } = await this.server.readAddresses(text);
      this.#add(people.map(({ name, email }) => ({ id: email, name, email, role: 'attendee' })));
      [this.invalid, this.error] = [[...this.invalid, ...invalid], ''];
    } catch (cause) {
      this.text = [text.trim().replace(/[\r\n\t]+/gu, '; '), this.text].filter(Boolean).join('; ');
      this.error = schedulingError(cause);
    }
  }

  /** Moves an entry back into the field. */
  correct(position: number): void {
    void this.commit();
    this.text = this.invalid[position] ?? '';
    this.invalid = this.invalid.filter((_, other) => other !== position);
    void this.search();
  }

  #add(people: Invitee[]): void {
    const fresh = people.filter((person) => !this.chosen.has(person));
    for (const person of fresh) this.chosen.add(person);
    this.status = words.added(fresh.length);
  }
}
