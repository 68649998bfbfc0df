// A meeting's Q&A: the questions that participants ask the hosts.
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import { PagedList, type Page } from '../../paged-list';
import type { QuestionInfo, QuestionList } from '../../protocol/messages';

export interface QuestionEvents {
  /** Something about the questions has changed. */
  changed: readonly QuestionInfo[];
  /** Another participant has asked this question. */
  asked: QuestionInfo;
}

/** Keeps the questions up to date. Create it before joining. */
export class Questions extends Emitter<QuestionEvents> {
  /** Open questions come first, then those with the most votes, then the oldest. */
  list: readonly QuestionInfo[] = [];
  readonly #all = new PagedList<QuestionInfo>(
    (query) => this.#load(query),
    () => this.#publish(),
  );

  constructor(private readonly meeting: Pick<Meeting, 'on' | 'rest' | 'revision' | 'settings'>) {
    super();
    meeting.on('questions', (change) => this.#change(change));
    meeting.on('settings', () => this.emit('changed', this.list));
  }

  /** Whether `loadMore` would load more questions, such as those with few votes or from earlier occurrences. */
  get hasMore(): boolean {
    return this.#all.hasMore;
  }

  /** Whether participants can ask questions. */
  get enabled(): boolean {
    return !this.meeting.settings.disabled.includes('questions');
  }

  async ask(text: string, { anonymous = false } = {}): Promise<void> {
    await this.meeting.rest('POST', 'questions', { text, anonymous });
  }

  /** Votes for a question, or withdraws the vote. */
  async vote(question: string, voted = true): Promise<void> {
    await this.meeting.rest(voted ? 'PUT' : 'DELETE', `${pathOf(question)}/vote`);
  }

  /** Answers in writing or, without `text`, marks the question as answered live. For hosts only. */
  async answer(question: string, text?: string): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(question), {
      status: 'answered',
      ...(text !== undefined && { answer: text }),
    });
  }

  /** Hides a question from everyone but hosts. */
  async dismiss(question: string): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(question), { status: 'dismissed' });
  }

  /** Reopens a question, or approves a pending one. */
  async restore(question: string): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(question), { status: 'open' });
  }

  /** Deletes a question. Hosts can delete any question, other participants only their own. */
  async delete(question: string): Promise<void> {
    await this.meeting.rest('DELETE', pathOf(question));
  }

  /** Loads some of the questions that were not sent when we joined, those with the most votes first. */
  async loadMore(): Promise<void> {
    await this.#all.loadMore();
  }

  /** Loads all remaining questions. */
  async loadAll(): Promise<void> {
    await this.#all.loadAll();
  }

  async #load(query: string): Promise<Page<QuestionInfo>> {
    const { questions, next_cursor: next } = await this.meeting.rest('GET', `questions?${query}`, undefined, {
      atLeast: this.meeting.revision,
    });
    return { items: questions, next };
  }

  #change({ reset, questions = [], votes = {}, removed = [], more }: QuestionList): void {
    const asked = questions.filter(
      ({ id, status, own }) =>
        (status === 'open' || status === 'pending') && own !== true && this.#all.get(id) === undefined,
    );
    if (reset === true) this.#all.reset(questions, more === true);
    for (const question of questions) this.#all.set(question);
    for (const [id, now] of Object.entries(votes)) this.#all.update(id, { votes: now });
    for (const id of removed) this.#all.delete(id);
    this.#publish();
    if (reset === true) return;
    for (const question of asked) this.emit('asked', question);
  }

  #publish(): void {
    const isOpen = ({ status }: QuestionInfo): number => Number(status === 'open');
    this.list = this.#all.items.sort(
      (one, other) => isOpen(other) - isOpen(one) || other.votes - one.votes || (one.id < other.id ? -1 : 1),
    );
    this.emit('changed', this.list);
  }
}

function pathOf(question: string): string {
  return `questions/${encodeURIComponent(question)}`;
}
