import type { RecordingDetails, RecordingPlayback, TranscriptLine } from '@plenary/client';
import { expect, it } from 'vitest';

import { DistinctPeople } from './distinct-people';

const chapter = (id: string, name: string | null, start: number): RecordingDetails['speakers'][number] => ({
  participant_id: id,
  participant_name: name,
  start_ms: start,
  end_ms: start + 1,
});
const details = (speakers: RecordingDetails['speakers'], screens: RecordingDetails['screens'] = []): RecordingDetails =>
  ({ tracks: [], speakers, screens }) as unknown as RecordingDetails;
const namesIn = (entries: readonly { participant_name: string | null }[]): (string | null)[] =>
  entries.map((entry) => entry.participant_name);

it('numbers people with the same name in the order in which they came, wherever they are named', () => {
  const people = new DistinctPeople((name, place) => `${name} (${String(place)})`);
  const recording = people.nameDetails(
    details(
      [chapter('b', 'Ada', 5), chapter('a', 'Ada', 1), chapter('c', 'Bob', 2), chapter('d', null, 3)],
      [chapter('b', 'Ada', 9)],
    ),
  );
  expect(namesIn(recording.speakers)).toEqual(['Ada (2)', 'Ada (1)', 'Bob', null]);
  expect(namesIn(recording.screens)).toEqual(['Ada (2)']);
  const { scenes } = people.nameScenes({
    scenes: [{ speaker: chapter('b', 'Ada', 0), screen: null }],
  } as unknown as RecordingPlayback);
  expect(scenes).toMatchObject([{ speaker: { participant_name: 'Ada (2)' }, screen: null }]);
  const line = (id: string | null, name: string): TranscriptLine => ({
    id: '',
    participant_id: id,
    participant_name: name,
    text: '',
    language: null,
    start_ms: 0,
    end_ms: 1,
  });
  expect(
    namesIn(people.nameLines([line('b', 'Ada'), line(null, 'Ada'), line('b', 'Guest'), line('c', 'Bob')])),
  ).toEqual(['Ada (2)', 'Ada', 'Guest', 'Bob']);
});
