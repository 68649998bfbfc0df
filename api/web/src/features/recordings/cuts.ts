// The cuts of a recording. Pure.
import type { RecordedSpan, RecordingDetails } from '@plenary/client';

export const undoableOf = ({ cuts = [] }: RecordingDetails): RecordedSpan[] => cuts.filter(({ deleted }) => !deleted);

/** Adds a cut between two times in any order, and joins it with the cuts that it touches. */
export function withCut(cuts: readonly RecordedSpan[], one: number, other: number): RecordedSpan[] {
  const [start, end] = [Math.round(Math.min(one, other)), Math.round(Math.max(one, other))];
  const touched = cuts.filter((cut) => cut.start_ms <= end && start <= cut.end_ms);
  const joined = {
    start_ms: Math.min(start, ...touched.map((cut) => cut.start_ms)),
    end_ms: Math.max(end, ...touched.map((cut) => cut.end_ms)),
  };
  const all = [...cuts.filter((cut) => !touched.includes(cut)), joined];
  return all.filter((cut) => cut.start_ms < cut.end_ms).sort((first, second) => first.start_ms - second.start_ms);
}
