// English texts for analytics across meetings.
import { number } from '../../text/english';
import { translated } from '../../text/translation';

export const trendsText = translated('trends', {
  title: 'Analytics',
  intro:
    'How much your organisation meets. A meeting is counted when it has ended, and each occurrence of a series counts.',
  range: 'Period',
  lastDays: (days: number) => `Last ${number(days)} days`,
  custom: 'Custom dates',
  interval: 'Group by',
  intervals: { day: 'Day', week: 'Week', month: 'Month' },
  axes: { day: 'Day', week: 'Week from', month: 'Month' },
  backwards: 'The first day is after the last day. Change one of the dates.',
  tooLong: 'This period is too long. Choose a later first day.',
  none: 'No meetings in this period',
  noneHint: 'Choose other dates, or come back after a meeting has ended.',

  number,
  minutes: (count: number) => `${number(count)} min`,
  hours: (count: number) => `${number(count)} hr`,
  meetings: 'Meetings',
  participants: 'Participants',
  meetingTime: 'Meeting time',
  averageLength: 'Average length',
  participantTime: 'Time attended',
  recordings: 'Recordings',
  meetingHours: 'Hours of meetings',
  recordedHours: 'Hours recorded',
  overTime: 'Over time',
  overTimeHint: 'A person counts as a participant once for each meeting that they attend.',
  organisers: 'Most active organisers',
  organiser: 'Organiser',
  download: 'Download CSV',
  files: { periods: 'meetings', organisers: 'organisers' },
});
