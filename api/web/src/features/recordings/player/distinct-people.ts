// Numbers duplicate names and marks guests in a recording, as in a call. Pure.
import type { RecordedChapter, RecordingDetails, RecordingPlayback, TranscriptLine } from '@plenary/client';

import { markedName } from '../../participants/guests';
import { DistinctNames } from '../../participants/names';

type Entry = Pick<RecordedChapter | TranscriptLine, 'participant_id' | 'participant_name' | 'unverified'>;

export class DistinctPeople {
  readonly #names = new DistinctNames();
  /** Everyone in the recording, by id, in order of arrival. */
  readonly #people = new Map<string, string>();

  /** `numbered` adds a number to a name. */
  constructor(private readonly numbered: (name: string, place: number) => string) {}

  nameDetails(details: RecordingDetails): RecordingDetails {
    const { tracks, speakers, screens } = details;
    const inOrder = [...tracks, ...speakers, ...screens].sort((one, other) => one.start_ms - other.start_ms);
    for (const { participant_id: id, participant_name: name } of inOrder) {
      if (name !== null && name !== '') this.#people.set(id, name);
    }
    return { ...details, tracks: this.#name(tracks), speakers: this.#name(speakers), screens: this.#name(screens) };
  }

  /** Adds numbers to duplicate speaker names. Covers only the people listed in the recording's details. */
  nameLines(lines: readonly TranscriptLine[]): TranscriptLine[] {
    return this.#name(lines);
  }

  nameScenes(layout: RecordingPlayback): RecordingPlayback {
    const name = <T extends Entry>(person: T | null): T | null => person && (this.#name([person])[0] ?? null);
    const scenes = layout.scenes.map((one) => ({ ...one, speaker: name(one.speaker), screen: name(one.screen) }));
    return { ...layout, scenes };
  }

  #name<T extends Entry>(entries: readonly T[]): T[] {
    const numbers = this.#names.numbersFor([...this.#people].map(([id, name]) => ({ id, name })));
    return entries.map((entry) => {
      const known = entry.participant_id === null ? undefined : numbers.get(entry.participant_id);
      // Add the number only if the name matches: a line carries the name that its speaker had at the time.
      const name =
        known?.name === entry.participant_name ? this.numbered(known.name, known.number) : entry.participant_name;
      return name === null ? entry : { ...entry, participant_name: markedName(name, entry.unverified) };
    });
  }
}
