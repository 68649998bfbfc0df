import { expect, it } from 'vitest';

import { LAYOUT, RECORDING, span } from '../../../testing/recordings';
import { chaptersOf } from './chapters';
import { timecode } from './timecode';
import { titleOfChapter } from './titles';

const titles = (recording: typeof RECORDING): string[] =>
  chaptersOf(recording, LAYOUT).map((chapter) => `${timecode(chapter.start_ms)} ${titleOfChapter(chapter)}`);

it('has a chapter for each slide, speaker, whiteboard, screen and pause', () => {
  expect(titles(RECORDING)).toEqual([
    '0:00 <b>Cells</b>',
    '0:00 Ada',
    '0:04 Slide 2',
    '0:10 Bob',
    '0:10 Whiteboard or slides',
    '0:20 Nothing recorded',
    "0:40 Bob's screen",
  ]);
  expect(timecode(3_723_999)).toBe('1:02:03');
});

it('names whiteboards, cuts and lost parts for those who are told of them', () => {
  const whiteboards = [{ whiteboard_name: 'Plan', active: [span(10, 40)] }] as typeof RECORDING.whiteboards;
  const [gaps, cuts] = [[{ ...span(20, 30), missing: 'lost' as const }], [{ ...span(55, 99), deleted: false }]];
  expect(titles({ ...RECORDING, whiteboards, gaps, cuts }).slice(4)).toEqual([
    '0:10 Plan',
    '0:20 Lost',
    "0:40 Bob's screen",
    '0:55 Cut',
  ]);
});
