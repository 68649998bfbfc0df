// Decides which occurrence and which parts of it the page shows.
import { ApiError, type Period, type Recap } from '@plenary/client';

import { folded } from '../../search/folding';

/** The parts that an occurrence has only if somebody used them. */
export const CONTENTS = ['chat', 'files', 'polls', 'questions', 'whiteboards', 'notes', 'transcript'] as const;

export type Content = (typeof CONTENTS)[number];

export type Tab = 'overview' | 'attendance' | 'series' | Content | 'quality';

export interface Contents {
  present: Content[];
  /** The server has refused some of the parts. */
  isRestricted: boolean;
  /** Set if some or all of the whiteboards are decks of slides. */
  slides?: 'some' | 'all' | undefined;
}

/** The occurrence that is nearest to the time `at`, or else the latest that was no preparation. `isExact` is false if `at` is outside of it. */
export function occurrenceAt<T extends Period & { is_preparation?: boolean }>(
  all: readonly T[],
  at: string | null,
): { occurrence: T | undefined; isExact: boolean } {
  // A `+` in a time zone offset becomes a space unless it is escaped.
  const time = Date.parse(at?.replace(/ (?=\d\d:\d\d$)/u, '+') ?? '');
  if (Number.isNaN(time))
    return { occurrence: all.findLast((one) => one.is_preparation !== true) ?? all.at(-1), isExact: true };
  const distance = (one: T): number => Math.max(0, Date.parse(one.started_at) - time, time - Date.parse(one.ended_at));
  const least = Math.min(...all.map(distance));
  return { occurrence: all.findLast((one) => distance(one) === least), isExact: least === 0 };
}

/** Resolves to `undefined` if the reader isn't allowed to make the request. */
export async function unlessRefused<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ApiError && [401, 403, 404].includes(error.status)) return undefined;
    throw error;
  }
}

/** Finds the parts of an occurrence that have something which the reader may see. */
export async function findContents(recap: Recap, period: Period): Promise<Contents> {
  const one = { limit: 1 };
  const whiteboards = recap.whiteboards(period);
  const lists: Record<Content, Promise<{ items: unknown[] }>> = {
    chat: recap.messages(period, one),
    files: recap.files(period, one),
    polls: recap.polls(period, one),
    questions: recap.questions(period, one),
    whiteboards: whiteboards.then((items) => ({ items })),
    notes: recap.notes(period).then((items) => ({ items })),
    transcript: recap.captions(period, one),
  };
  const found = await Promise.all(CONTENTS.map((name) => unlessRefused(lists[name])));
  const areDecks = ((await unlessRefused(whiteboards)) ?? []).map(({ slides }) => slides !== undefined);
  return {
    present: CONTENTS.filter((_, place) => (found[place]?.items.length ?? 0) > 0),
    isRestricted: found.includes(undefined),
    slides: areDecks.includes(true) ? (areDecks.includes(false) ? 'some' : 'all') : undefined,
  };
}

export function secondsOf({ started_at: start, ended_at: end }: Period): number {
  return (Date.parse(end) - Date.parse(start)) / 1000;
}

/** Whether a person's name or address contains the text of a search. */
export function matches({ name, email }: { name: string; email: string | null }, search: string): boolean {
  return folded(`${name} ${email ?? ''}`).includes(folded(search));
}
