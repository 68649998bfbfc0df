// What hosts have prepared for the dates of a meeting.
import type { Api, Invitee, PlannedGroup, PollInfo, WhiteboardInfo } from '@plenary/client';
import { SvelteMap } from 'svelte/reactivity';

import type { PollDraftState } from '../polls/poll-draft.svelte';

/** The number of groups, and the position of each invitee's group by their `id`; -1 for none. */
export interface Plan {
  count: number | null;
  places: Record<string, number>;
}

export interface Materials {
  decks: readonly WhiteboardInfo[];
  polls: readonly PollInfo[];
  groups: readonly PlannedGroup[];
}

export class Prepared {
  invitees: readonly Invitee[];
  /** What is not saved yet, by date. It outlasts the dialog. */
  readonly polls = new SvelteMap<string | undefined, PollDraftState>();
  readonly plans = new SvelteMap<string, Plan>();
  #all = $state.raw<Materials>({ decks: [], polls: [], groups: [] });

  constructor(
    readonly api: Api,
    readonly meeting: string,
    invitees: readonly Invitee[],
  ) {
    this.invitees = $state.raw(invitees);
  }

  async load(): Promise<void> {
    const { api, meeting } = this;
    const [{ whiteboards }, { polls }, { groups }] = await Promise.all([
      api.inMeeting(meeting, 'GET', 'whiteboards'),
      api.inMeeting(meeting, 'GET', 'polls'),
      api.inMeeting(meeting, 'GET', 'planned-groups'),
    ]);
    const decks = whiteboards.filter(({ slides }) => slides !== undefined && slides.worksheet !== true);
    this.#all = { decks, polls: polls.filter(({ status }) => status === 'draft'), groups };
  }

  /** Waits for a change, and then shows its result. */
  async change(request: Promise<unknown>): Promise<void> {
    await request;
    await this.load();
  }

  where(belongs: (plannedFor: string | undefined) => boolean): Materials {
    const isOwn = ({ planned_for: date }: { planned_for?: string }): boolean => belongs(date);
    const { decks, polls, groups } = this.#all;
    return { decks: decks.filter(isOwn), polls: polls.filter(isOwn), groups: groups.filter(isOwn) };
  }
}
