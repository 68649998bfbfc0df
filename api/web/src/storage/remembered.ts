// Remembers the people who joined each meeting from this browser, and each tab's identity. Does nothing without
// storage.
import { attempt, inBrowser, inTab } from './store';

export interface Person {
  participant: string;
  name: string;
  /** The rejoin token. */
  token: string;
}

interface Remembered extends Person {
  meeting: string;
  /** The meeting's name. Entries of earlier versions don't have it. */
  title?: string;
  /** When the entry was saved, in milliseconds since the Unix epoch. */
  savedAt: number;
}

/** A tab's identity in a meeting: a remembered person, `null` for a new person, or `undefined` if undecided. */
export type Choice = Person | null | undefined;

const PEOPLE = 'plenary.people';
const CHOICE = 'plenary.person.';
/** The longest lifetime of a rejoin token. */
const KEPT_MS = 30 * 24 * 3600 * 1000;
/** The maximum number of entries per meeting and in total. The oldest entries are dropped first. */
const [MAX_IN_MEETING, MAX_IN_ALL] = [8, 500];

function load(): Remembered[] {
  const all = inBrowser.getJson(PEOPLE) as Remembered[] | undefined;
  return attempt(() => all?.filter(({ savedAt }) => Date.now() - savedAt < KEPT_MS)) ?? [];
}

function save(all: Remembered[]): void {
  inBrowser.setJson(PEOPLE, all.slice(0, MAX_IN_ALL));
}

/** The people remembered for a meeting, most recent first. */
export function rememberedPeople(meeting: string): Person[] {
  return load()
    .filter((one) => one.meeting === meeting)
    .map(({ participant, name, token }) => ({ participant, name, token }));
}

/** The meetings for which somebody is remembered, most recent first. */
export function rememberedMeetings(): { id: string; title: string; joinedAt: number }[] {
  return load()
    .filter(({ meeting }, place, all) => all.findIndex((one) => one.meeting === meeting) === place)
    .map(({ meeting, title = '', savedAt }) => ({ id: meeting, title, joinedAt: savedAt }));
}

/** Stores a person, replacing their earlier entry `before`. Does nothing if another tab has removed that entry. */
export function rememberPerson(meeting: string, person: Person, before: Choice, title = ''): void {
  const all = load();
  if (person.token === before?.token && !all.some(({ token }) => token === person.token)) return;
  const others = all.filter(({ participant, token }) => participant !== person.participant && token !== before?.token);
  const surplus = others.filter((one) => one.meeting === meeting).slice(MAX_IN_MEETING - 1);
  save([{ ...person, meeting, title, savedAt: Date.now() }, ...others.filter((one) => !surplus.includes(one))]);
}

/** Forgets the entries that `matches` selects. */
export function forgetPeople(matches: (person: Person & { meeting: string }) => boolean): void {
  save(load().filter((one) => !matches(one)));
}

export function loadChoice(meeting: string): Choice {
  return inTab.getJson(CHOICE + meeting) as Choice;
}

export function saveChoice(meeting: string, choice: Person | null): void {
  inTab.setJson(CHOICE + meeting, choice);
}

/** Clears this tab's identity in every meeting, so that the user is asked again. */
export function forgetChoices(): void {
  inTab.removeIf((key) => key.startsWith(CHOICE));
}
