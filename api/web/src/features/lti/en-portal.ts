// The texts of the pages that a learning platform opens through LTI.
import { translated } from '../../text/translation';

export const ltiText = translated('lti', {
  untitled: 'Meeting',
  ownWindow: 'The meeting needs its own window',
  openWindow: 'Open in a new window',
  notOpened: "The activity couldn't be opened",
  openAgain: 'Go back to your course and open it again. If that fails, tell your administrator.',
  running: 'The meeting has started.',
  notStarted: "The meeting hasn't started. Learners can join once you start it.",
  waiting: "The meeting hasn't started. You can join here as soon as an instructor starts it.",
  teaches: 'Do you teach this course?',
  roles: (roles: string) =>
    `Your platform has sent these roles: ${roles}. Ask your administrator to let one of them host.`,
  toCourse: 'Back to the course',
  selection: {
    heading: 'Add a meeting to your course',
    title: 'Title',
    own: 'A room of its own, with its own recordings',
    shared: "The course's room, which all links with this choice share",
    add: 'Add',
  },
  start: 'Start meeting',
  join: 'Join',
  recordings: 'Recordings',
  noRecordings: 'There are no recordings yet.',
  published: 'Visible to learners',
  onlyInstructors: 'Only for instructors',
  onlyHosts: 'Only instructors who were in the meeting can edit its recording.',
});
