// English texts for preparing the dates of a course.
import { counted, number } from '../../text/english';
import { translated } from '../../text/translation';

export const preparationText = translated('preparation', {
  title: (date: string) => `Prepare ${date}`,
  summary: (decks: number, polls: number, groups: number) =>
    [counted(decks, 'deck'), counted(polls, 'poll'), counted(groups, 'group')].join(' · '),
  polls: 'Polls',
  pollsHint: 'Drafts stay private until you start them in the call.',
  addPoll: 'Add a poll',
  edit: 'Edit',
  delete: 'Delete',
  about: (action: string, name: string) => `${action}: ${name}`,
  groups: 'Groups',
  groupsHint: 'In the call, Breakout rooms offers these groups.',
  count: 'Number of groups',
  group: (position: number) => `Group ${number(position)}`,
  noGroup: 'No group',
  groupOf: (name: string) => `Group of ${name}`,
  shuffle: 'Assign randomly',
  save: 'Save groups',
  saved: 'The groups are saved.',
});
