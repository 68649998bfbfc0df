// English texts for questions to the hosts.
import { counted } from '../../text/english';
import { translated } from '../../text/translation';

const votes = (count: number): string => counted(count, 'vote');

export const questionsText = translated('questions', {
  none: 'No questions yet.',
  noneForHosts: 'Questions from participants appear here, with the most votes first.',
  offForHosts: "Questions are turned off, so participants can't ask any.",
  more: 'Show more questions',
  off: 'The host has turned off questions.',
  turnOff: 'Turn off questions',
  turnOn: 'Turn on questions',
  ask: 'Ask a question',
  send: 'Ask',
  anonymous: 'Ask anonymously',
  named: 'Everyone sees your name with your question.',
  needsName: "The host doesn't allow anonymous questions. Clear the box to ask with your name.",
  asked: 'New question',
  /** Announced by screen readers, since the question may be far down in the list. */
  sent: 'Your question was sent to the hosts.',
  somebody: 'Anonymous',
  self: (name: string) => `${name} (you)`,
  votes,
  vote: (count: number) => `${votes(count)}. Vote for this question`,
  answer: 'Answer',
  writeAnswer: 'Write an answer',
  markAnswered: 'Mark as answered live',
  options: (name: string) => `Options for the question from ${name}`,
  deleteQuestion: 'Delete this question for everyone?',
  editAnswer: 'Edit answer',
  answerOf: (text: string) => `Answer to: ${text}`,
  sendAnswer: 'Send answer',
  answeredLive: 'Answered live',
  answeredBy: (name: string) => `${name} answered`,
  pending: 'Waiting for review',
  dismiss: 'Dismiss',
  dismissed: 'Dismissed',
  restore: 'Restore',
  download: 'Download questions',
});
