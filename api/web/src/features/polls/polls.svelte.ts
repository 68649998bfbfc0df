// The polls of a call. Unsent drafts and votes are stored here, so that they survive closing the panel.
import { canModerate, Polls, type Meeting, type PollInfo } from '@plenary/client';
import { SvelteMap } from 'svelte/reactivity';

import { exportQuery } from '../../ui/table-options';
import type { PollDraftState } from './poll-draft.svelte';

export class PollState {
  readonly client: Polls;
  list = $state.raw<readonly PollInfo[]>([]);
  hasMore = $state(false);
  draft = $state.raw<PollDraftState | undefined>();
  /** Unsent votes, by poll id. */
  readonly votes = new SvelteMap<string, readonly number[]>();
  #isHost = $state(false);
  /** The number of open polls in which the user has not voted. Hosts run the polls, so none waits for their vote. */
  readonly unanswered = $derived(
    this.#isHost ? 0 : this.list.filter(({ status, voted }) => status === 'open' && voted !== true).length,
  );

  constructor(
    private readonly meeting: Meeting,
    onOpened: (question: string) => void,
  ) {
    this.client = new Polls(meeting);
    this.client.on('changed', (list) => {
      this.list = list;
      this.hasMore = this.client.hasMore;
    });
    meeting.on('participants', () => (this.#isHost = canModerate(meeting.me)));
    this.client.on('opened', ({ question }) => onOpened(question));
  }

  export(rows: 'options' | 'votes'): Promise<Blob> {
    return this.meeting.download(`polls/export?${exportQuery({ rows })}`);
  }
}
