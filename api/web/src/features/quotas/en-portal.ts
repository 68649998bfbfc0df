// English texts for usage and quotas.
import { number, size } from '../../text/english';
import { translated } from '../../text/translation';

export const usageText = translated('usage', {
  title: 'Usage',
  intro: 'What your organisation stores, who and what takes the most space, and how close that is to the quotas.',
  organisation: 'Your organisation',
  meetings: 'Meetings',
  meetingsHint: 'Including those that have ended',
  content: 'Content',
  contentHint: 'Attendance, chat, polls, whiteboards and captions',
  files: 'Files and recordings',
  filesColumn: 'Files',
  filesHint: 'These have storage limits of their own',
  countOf: (count: number, max: number | null) => (max === null ? number(count) : `${number(count)} of ${number(max)}`),
  sizeOf: (bytes: number, max: number | null) => (max === null ? size(bytes) : `${size(bytes)} of ${size(max)}`),
  raising:
    "When a quota is used up, calls go on, but people can't add meetings or content. Deleting meetings frees space. Only the operator of the server can raise a quota, under “quotas” in its configuration.",
  none: 'Nothing is stored yet',
  users: 'Users',
  usersHint: 'Largest first. A meeting counts towards the user who created it.',
  user: 'User',
  largest: 'Largest meetings',
  largestHint: 'Open a meeting to delete it.',
  meeting: 'Meeting',
  status: 'Status',
});
