// The polls of a meeting.
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import { PagedList, type Page } from '../../paged-list';
import type { PollInfo, PollList, PollOptionInfo } from '../../protocol/messages';

/** One person's vote in a poll. Only hosts see it. */
export interface NamedVote {
  /** The voter is a guest. */
  unverified?: boolean;
  participant_id: string;
  /** A string, or `null` if the server no longer knows the voter's name. */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- Programs written for 0.2 use it as `string`.
  name: any;
  /** The positions of the chosen options, starting at 0. */
  choices: number[];
}

export interface PollEvents {
  /** Something about the polls has changed. */
  changed: readonly PollInfo[];
  /** This poll has opened, and we have not voted in it. */
  opened: PollInfo;
}

/** A poll as a host writes it. */
export interface PollDraft {
  question: string;
  /** With a `correct` option, the poll is a quiz. */
  options: (string | PollOptionInfo)[];
  kind?: PollInfo['kind'];
  anonymous?: boolean;
  results_for?: PollInfo['results_for'];
  /** The start of the occurrence for which a draft is prepared. */
  planned_for?: string | null;
}

/** Keeps the polls of a meeting up to date. Create it before joining. */
export class Polls extends Emitter<PollEvents> {
  /** The polls, oldest first. For hosts, the list includes drafts. */
  list: readonly PollInfo[] = [];
  /** Our votes in anonymous polls. The server never reveals them, so only this client knows them. */
  readonly #secret = new Map<string, number[]>();
  readonly #all = new PagedList<PollInfo>(
    (query) => this.#load(query),
    () => this.#publish(),
  );

  constructor(private readonly meeting: Pick<Meeting, 'on' | 'rest' | 'revision'>) {
    super();
    meeting.on('polls', (change) => this.#change(change));
  }

  /** Whether `loadAll` would load more polls, such as those of earlier occurrences of the meeting. */
  get hasMore(): boolean {
    return this.#all.hasMore;
  }

  /**
   * Creates a poll, and opens it unless it is a draft or is planned for a date. Returns its id. This and the following methods that manage
   * polls are for hosts only.
   */
  async create(poll: PollDraft, { draft = false } = {}): Promise<string> {
    const { id } = await this.meeting.rest('POST', 'polls', { ...poll, ...(draft && { status: 'draft' }) });
    return String(id);
  }

  /** Changes a draft. */
  async edit(poll: string, changes: Partial<PollDraft>): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(poll), changes);
  }

  /** Opens or reopens a poll. */
  async open(poll: string): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(poll), { status: 'open' });
  }

  async close(poll: string): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(poll), { status: 'closed' });
  }

  /** Shows the results to everyone, or only to hosts. */
  async shareResults(poll: string, shared = true): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(poll), { results_for: shared ? 'everyone' : 'hosts' });
  }

  async delete(poll: string): Promise<void> {
    await this.meeting.rest('DELETE', pathOf(poll));
  }

  /** Returns each voter's name and choices. Empty for anonymous polls. */
  async votes(poll: string): Promise<NamedVote[]> {
    return (await this.meeting.rest('GET', pathOf(poll))).votes ?? [];
  }

  /**
   * Casts or changes our vote. `choices` are option indexes, in order of preference. An empty list withdraws the vote.
   */
  async vote(poll: string, choices: number[]): Promise<void> {
    await this.meeting.rest('PUT', `${pathOf(poll)}/vote`, { choices });
    const known = this.#all.get(poll);
    if (known === undefined) return;
    if (known.anonymous) this.#secret.set(poll, choices);
    // Update only our own vote. The new results arrive with the next notification.
    this.#all.update(poll, { voted: choices.length > 0, choices });
    this.#publish();
  }

  /** Loads the polls that were not sent when we joined. */
  async loadAll(): Promise<void> {
    await this.#all.loadAll();
  }

  async #load(query: string): Promise<Page<PollInfo>> {
    const { polls, next_cursor: next } = await this.meeting.rest('GET', `polls?${query}`, undefined, {
      atLeast: this.meeting.revision,
    });
    return { items: polls.map((poll) => this.#withSecret(poll)), next };
  }

  #change({ reset, polls = [], results = {}, removed = [], more }: PollList): void {
    const opened = polls.filter(
      ({ id, status, voted }) => status === 'open' && voted !== true && this.#all.get(id)?.status !== 'open',
    );
    const latest = polls.map((poll) => this.#withSecret(poll));
    if (reset === true) this.#all.reset(latest, more === true);
    for (const poll of latest) this.#all.set(poll);
    for (const [id, now] of Object.entries(results)) this.#all.update(id, { results: now });
    for (const id of removed) this.#all.delete(id);
    this.#publish();
    for (const poll of opened) this.emit('opened', poll);
  }

  #publish(): void {
    this.list = this.#all.items.sort((one, other) => (one.id < other.id ? -1 : 1));
    this.emit('changed', this.list);
  }

  #withSecret(poll: PollInfo): PollInfo {
    const choices = this.#secret.get(poll.id);
    return poll.anonymous && poll.voted === true && choices !== undefined ? { ...poll, choices } : poll;
  }
}

function pathOf(poll: string): `polls/${string}` {
  return `polls/${encodeURIComponent(poll)}`;
}
