// What a user can do with a poll: one action is its button, and the others are in its menu. Pure.
import type { PollInfo } from '@plenary/client';

export type PollAction =
  | 'start-poll'
  | 'close-poll'
  | 'reopen-poll'
  | 'share-results'
  | 'hide-results'
  | 'who-voted'
  | 'edit-poll'
  | 'copy-poll'
  | 'cast-vote'
  | 'change-vote'
  | 'withdraw-vote'
  | 'delete';

export interface PollActions {
  primary: PollAction | undefined;
  menu: PollAction[];
}

/** An acting host runs polls, but only a regular host or co-host may see who voted. */
export function actionsOf(poll: PollInfo, isHost: boolean, isRegularHost: boolean): PollActions {
  const { status, results_for: audience } = poll;
  const hasVote = status === 'open' && poll.voted === true;
  if (!isHost) return hasVote ? { primary: 'change-vote', menu: ['withdraw-vote'] } : { primary: undefined, menu: [] };
  if (status === 'draft') return { primary: 'start-poll', menu: ['edit-poll', 'copy-poll', 'delete'] };

  const isShared = audience === 'everyone' || (audience === 'everyone_afterwards' && status === 'closed');
  const share: PollAction = isShared ? 'hide-results' : 'share-results';
  const voters: PollAction[] = poll.anonymous || !isRegularHost ? [] : ['who-voted'];
  if (status === 'open') {
    const voting: PollAction[] = hasVote ? ['change-vote', 'withdraw-vote'] : ['cast-vote'];
    return { primary: 'close-poll', menu: [share, ...voters, ...voting, 'copy-poll', 'delete'] };
  }
  const again: PollAction[] = poll.earlier === true ? [] : ['reopen-poll'];
  return {
    primary: isShared ? undefined : share,
    menu: [...(isShared ? [share, ...voters] : voters), ...again, 'copy-poll', 'delete'],
  };
}
