// A recording of a minute, with a pause from second 20 to 30. Ada shows two slides, and then Bob shares his screen.
import type { RecordedSpan, RecordingDetails, RecordingPlayback } from '@plenary/client';

export const span = (start: number, end: number): RecordedSpan => ({ start_ms: start * 1000, end_ms: end * 1000 });

const [ada, bob] = [
  { participant_id: 'ada', participant_name: 'Ada' },
  { participant_id: 'bob', participant_name: 'Bob' },
];
const VP8 = { codec: 'vp8', media_type: 'video/webm' } as const;
const ACTIVE = [span(0, 20), span(30, 60)];

export const COMPOSED = {
  composition: { status: 'ready', percent: 100, problem: null },
  files: [
    {
      name: 'recording.mp4',
      whiteboard_name: null,
      media_type: 'video/mp4',
      active: ACTIVE,
      url: '/files/recording.mp4',
    },
  ],
} satisfies Partial<RecordingDetails>;

export const RECORDING = {
  ...span(0, 60),
  id: 'r1',
  status: 'ready',
  title: null,
  meeting_name: 'Biology',
  started_at: '2030-03-25T09:00:00Z',
  room_name: null,
  missing: null,
  composition: { status: 'none', percent: 0, problem: null },
  can_share: false,
  can_change: false,
  by_share: false,
  share: null,
  delete_at: null,
  gaps: [{ ...span(20, 30), missing: null }],
  tracks: [
    {
      ...bob,
      ...VP8,
      ...span(5, 50),
      name: 'bob-track',
      source: 'camera',
      size: 1,
      active: [span(5, 20), span(30, 50)],
      url: '/files/bob-track',
    },
  ],
  speakers: [
    { ...ada, ...span(0, 10) },
    { ...bob, ...span(10, 60) },
  ],
  screens: [{ ...bob, ...span(40, 50) }],
  whiteboards: [],
  files: [],
} as unknown as RecordingDetails;

export const LAYOUT: RecordingPlayback = {
  version: 'v1',
  file_url: 'https://node/files/{name}?key=1',
  prefers_composite: false,
  sound: { name: 'sound', active: ACTIVE },
  scenes: [
    { ...span(0, 10), speaker: ada, screen: null, whiteboard: 0 },
    { ...span(10, 20), speaker: bob, screen: null, whiteboard: 1 },
    { ...span(30, 40), speaker: bob, screen: null, whiteboard: 1 },
    { ...span(40, 50), speaker: bob, screen: bob, whiteboard: null },
    { ...span(50, 60), speaker: bob, screen: null, whiteboard: null },
  ],
  clips: [
    { ...VP8, ...span(2, 10), name: 'ada', source: 'camera', participant_id: 'ada' },
    { ...VP8, ...span(11, 20), name: 'bob-1', source: 'camera', participant_id: 'bob' },
    { ...VP8, ...span(31, 60), name: 'bob-2', source: 'camera', participant_id: 'bob' },
    { ...VP8, ...span(41, 50), name: 'screen', source: 'screen', participant_id: 'bob' },
  ],
  whiteboards: [{ name: null }, { name: null }],
  slides: [
    { ...span(0, 4), whiteboard: 0, page: 1, title: '<b>Cells</b>', text: '<b>Cells</b>\ndivide', picture: null },
    { ...span(4, 10), whiteboard: 0, page: 2, title: '', text: '', picture: null },
  ],
};
