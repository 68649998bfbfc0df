// The questions of a call. Unsent questions and answers are stored here, so that they survive closing the panel.
import { canModerate, Questions, type Meeting, type QuestionInfo } from '@plenary/client';
import { SvelteMap } from 'svelte/reactivity';

import { exportQuery } from '../../ui/table-options';

export class QuestionState {
  readonly client: Questions;
  list = $state.raw<readonly QuestionInfo[]>([]);
  hasMore = $state(false);
  /** Whether participants can ask questions. */
  isEnabled = $state(true);
  draft = $state({ text: '', anonymous: false });
  /** Unsent answers, by question id. */
  readonly answers = new SvelteMap<string, string>();
  /** The number of questions that this host has not seen yet. */
  unseen = $state(0);

  /** `onAsked` is called only for those who answer. */
  constructor(
    private readonly meeting: Meeting,
    onAsked: (question: string) => void,
  ) {
    this.client = new Questions(meeting);
    this.client.on('changed', (list) => {
      this.list = list;
      this.isEnabled = this.client.enabled;
      this.hasMore = this.client.hasMore;
    });
    this.client.on('asked', (question) => {
      const isPanellist = meeting.me?.role === 'presenter' && meeting.settings.presenters_answer === true;
      if (!canModerate(meeting.me) && !isPanellist) return;
      this.unseen += 1;
      onAsked(question.text);
    });
  }

  async enable(enabled: boolean): Promise<void> {
    await this.meeting.rest('PATCH', '', { features: { questions_enabled: enabled } });
  }

  async review(reviews: boolean): Promise<void> {
    await this.meeting.rest('PATCH', '', { webinar: { review_questions: reviews } });
  }

  export(): Promise<Blob> {
    return this.meeting.download(`questions/export?${exportQuery()}`);
  }
}
