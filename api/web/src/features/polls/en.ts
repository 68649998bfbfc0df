// English texts for polls.
import { formatterFor } from '../../text/format';
import { translated } from '../../text/translation';

const { number, list, plural } = formatterFor('en');

const people = (count: number): string =>
  plural(count, { one: `${number(count)} person`, other: `${number(count)} people` });

export const pollsText = translated('polls', {
  create: 'New poll',
  none: 'No polls yet.',
  noneForHosts: 'Create a poll and see the answers live.',
  opened: 'New poll',
  edit: 'Edit',
  start: 'Start poll',
  saveDraft: 'Save draft',
  close: 'Close poll',
  reopen: 'Reopen',
  shareResults: 'Share results',
  hideResults: 'Hide results',
  copy: 'Duplicate',
  download: 'Download results',
  downloadVotes: 'Download votes by name',
  status: { draft: 'Draft', open: 'Open', closed: 'Closed' },
  earlier: 'Earlier meeting',
  anonymous: 'Anonymous',
  named: 'Hosts can see your vote',
  quiz: 'Quiz',
  how: {
    single: 'Choose one.',
    multiple: 'Choose one or more.',
    ranking: 'Rank these options, with your favourite first.',
  },
  vote: 'Vote',
  change: 'Change vote',
  withdraw: 'Withdraw vote',
  counted: "Your vote is in. You'll see the results when the host shares them.",
  countedForNow: "Your vote is in. You'll see the results when the poll closes.",
  /** Shown after the poll has closed. */
  notShared: "You'll see the results when the host shares them.",
  withheld: 'To keep votes anonymous, results appear after three people have voted.',
  yours: 'Your vote',
  correct: 'Correct',
  voters: (count: number) => (count === 0 ? 'No votes yet' : `${people(count)} voted`),
  correctVoters: (count: number) => `${number(count)} correct`,
  result: (votes: number, percent: number) =>
    `${plural(votes, { one: `${number(votes)} vote`, other: `${number(votes)} votes` })}, ${number(percent)}%`,
  /** An option's result in a ranking poll. */
  place: (place: number) => `Average rank ${number(place)}`,
  showVoters: 'Show who voted',
  hideVoters: 'Hide who voted',
  resultsTitle: 'Results',
  votersTitle: 'Votes by name',
  deleteQuestion: 'Delete this poll and its votes?',
  /** One person's vote. */
  votedFor: (name: string, options: string[]) => `${name}: ${list(options)}`,
  form: {
    question: 'Question',
    kind: 'Type',
    kinds: { single: 'Single choice', multiple: 'Multiple choice', ranking: 'Ranking' },
    options: 'Options',
    option: (place: number) => `Option ${number(place)}`,
    add: 'Add option',
    remove: (name: string) => `Remove ${name}`,
    quiz: 'Quiz with correct answers',
    correct: (name: string) => `${name} is correct`,
    anonymous: 'Anonymous voting',
    results: 'Show results to',
    resultsFor: {
      everyone: 'Everyone, immediately',
      everyone_afterwards: 'Everyone, when the poll closes',
      hosts: 'Only hosts',
    },
    incomplete: 'Enter a question and at least two different options.',
    noAnswer: 'Mark the correct answer.',
  },
});
