// Orders polls and their results for display. Pure.
import type { PollInfo } from '@plenary/client';

import { todayFirst } from '../../ui/planned-dates';

const ORDER = { open: 0, draft: 1, closed: 2 };

/** Open polls first, then drafts, beginning with today's; each newest first. */
export function inOrder(polls: readonly PollInfo[]): PollInfo[] {
  const byDate = (one: PollInfo, other: PollInfo): number => (one.status === 'draft' ? todayFirst(one, other) : 0);
  return [...polls].sort(
    (one, other) => ORDER[one.status] - ORDER[other.status] || byDate(one, other) || (one.id < other.id ? 1 : -1),
  );
}

export interface OptionResult {
  text: string;
  correct: boolean;
  /** The user voted for this option. */
  chosen: boolean;
  /** The number of votes; in a ranking, the average rank. */
  value: number;
  /** The length of the bar, from 0 to 100. */
  percent: number;
}

/** The result of each option, in the poll's order. For a ranking, the best option comes first. */
export function resultsOf({
  kind,
  options,
  choices = [],
  results = { voters: 0, votes: [] },
}: PollInfo): OptionResult[] {
  const { voters, votes } = results;
  const isRanking = kind === 'ranking';
  const share = (part: number, whole: number): number => (whole === 0 ? 0 : Math.round((100 * part) / whole));
  const all = options.map(({ text, correct = false }, index) => {
    const count = votes[index] ?? 0;
    const place = voters === 0 ? 0 : Math.round(10 * (options.length + 1 - count / voters)) / 10;
    const percent = share(count, isRanking ? voters * options.length : voters);
    return { text, correct, chosen: !isRanking && choices.includes(index), value: isRanking ? place : count, percent };
  });
  return isRanking ? all.sort((one, other) => other.percent - one.percent) : all;
}

/** The initial selection for a new or changed vote. A ranking always contains all options. */
export function startingChoices({ kind, options, choices = [] }: PollInfo): readonly number[] {
  return choices.length > 0 || kind !== 'ranking' ? choices : options.map((_, index) => index);
}

/** The list with an item moved up (-1) or down (1). */
export function moved<T>(list: readonly T[], index: number, step: -1 | 1): T[] {
  const target = index + step;
  if (target < 0 || target >= list.length) return [...list];
  const rest = list.filter((_, place) => place !== index);
  return [...rest.slice(0, target), ...list.slice(index, index + 1), ...rest.slice(target)];
}
