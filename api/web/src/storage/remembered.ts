// Remembers the people who joined each meeting from this browser, and each tab's identity. Does nothing without
// storage.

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
  try {
    const all = JSON.parse(localStorage.getItem(PEOPLE) ?? '[]') as Remembered[];
    return all.filter(({ savedAt }) => Date.now() - savedAt < KEPT_MS);
  } catch {
    return [];
  }
}

function save(all: Remembered[]): void {
  try {
    localStorage.setItem(PEOPLE, JSON.stringify(all.slice(0, MAX_IN_ALL)));
  } catch {
    // Storage is disabled or full: a new tab is a new participant.
  }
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
  try {
    const stored = sessionStorage.getItem(CHOICE + meeting);
    return stored === null ? undefined : (JSON.parse(stored) as Person | null);
  } catch {
    return undefined;
  }
}

export function saveChoice(meeting: string, choice: Person | null): void {
  try {
    sessionStorage.setItem(CHOICE + meeting, JSON.stringify(choice));
  } catch {
    // Storage is disabled: the choice lasts until the page is reloaded.
  }
}

/** Clears this tab's identity in every meeting, so that the user is asked again. */
export function forgetChoices(): void {
  try {
    for (const key of Object.keys(sessionStorage).filter((key) => key.startsWith(CHOICE)))
      sessionStorage.removeItem(key);
  } catch {
    // Storage is disabled: there is nothing to forget.
  }
}
