// English texts for polls and their results. Those that only a call's panel shows are in `en-live.ts`.
import { counted, number, people } from '../../text/english';
import { translated } from '../../text/translation';

export const pollsText = translated('polls', {
  opened: 'New poll',
  download: 'Download results',
  downloadVotes: 'Download votes by name',
  anonymous: 'Anonymous',
  withheld: 'To keep votes anonymous, results appear after three people have voted.',
  yours: 'Your vote',
  correct: 'Correct',
  voters: (count: number) => (count === 0 ? 'No votes yet' : `${people(count)} voted`),
  correctVoters: (count: number) => `${number(count)} correct`,
  result: (votes: number, percent: number) => `${counted(votes, 'vote')}, ${number(percent)}%`,
  /** An option's result in a ranking poll. */
  place: (place: number) => `Average rank ${number(place)}`,
});
