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
  start: 'Start meeting',
  join: 'Join',
  recordings: 'Recordings',
  noRecordings: 'There are no recordings yet.',
  published: 'Visible to learners',
  onlyInstructors: 'Only for instructors',
  onlyHosts: 'Only instructors who were in the meeting can edit its recording.',
});
