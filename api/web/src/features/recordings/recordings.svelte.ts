// The reactive state of recordings in a call: status, consent and problems.
import {
  Recordings,
  type ConsentList,
  type ConsentName,
  type ExternalProcessing,
  type Meeting,
  type RecordingInfo,
} from '@plenary/client';

import { openTab } from '../../rest/join-link';
import type { Notices } from '../../ui/notices.svelte';
import { recordingText } from './en';
import { problemOf, recordingChange } from './recording-changes';

const PROBLEM = 'recording-problem';
const NOTICE_AGAIN_MS = 3000;

export class RecordingState {
  readonly client: Recordings;
  /** The active or paused recording of the user's room. */
  current = $state.raw<RecordingInfo | undefined>();
  /** The user's consent. */
  consent = $state<ConsentName | undefined>();
  /** Everyone's consent. Only hosts receive it. */
  consents = $state.raw<ConsentList>({ agreed: [], declined: [] });
  /** A recording has run since the user joined. */
  wasRecorded = $state(false);
  /** A recording's problem. Only hosts receive it. */
  problem = $state<string | undefined>();
  /** A host has asked the user for consent again. */
  isAskedAgain = $state(false);
  /** A learning platform expects one recording per meeting, so a stop in the main room only pauses it. */
  endsWithMeeting = $state(false);
  /** What the server sends to other servers, as far as this page knows. */
  processing = $state<ExternalProcessing | undefined>();
  /** The server needs the user's answer to the consent request. */
  #isNeeded = $state(false);
  /** The answer is being sent. */
  #isAnswering = $state(false);
  /** Whether to ask the user. */
  readonly asks = $derived(!this.#isAnswering && (this.#isNeeded || this.isAskedAgain));
  /** The answer given before joining. */
  #prepared: Parameters<RecordingState['answer']> | undefined;
  /** The recordings that ran while the user was present. */
  #seen: readonly string[] = [];

  /** `link` is the meeting's URL. `keepAccess` stores the room token for the recording pages. */
  constructor(
    meeting: Meeting,
    private readonly notices: Notices,
    private readonly link: string,
    readonly keepAccess: () => void,
  ) {
    this.client = new Recordings(meeting);
    this.client.on('changed', () => this.#changed(meeting.me?.breakout_room));
    this.client.on('asked', () => (this.isAskedAgain = this.consent !== 'agreed'));
    meeting.on('joined', () => {
      const prepared = this.#prepared;
      this.#prepared = undefined;
      // If sending fails, the server still needs an answer, so the page asks the user.
      if (prepared !== undefined) this.answer(...prepared).catch(() => undefined);
    });
    meeting.on('ended', () => (this.current = undefined));
  }

  /** The URL of a recording's page, or of the list of recordings. */
  pageOf(recording?: string): string {
    return `${this.link}/recordings${recording === undefined ? '' : `/${recording}`}`;
  }

  /** Opens a recording's page in a new tab. */
  open(recording?: string): void {
    this.keepAccess();
    openTab(this.pageOf(recording));
  }

  /** Sets the answer to send after joining. */
  prepareAnswer(agrees: boolean | undefined, shown?: ExternalProcessing): void {
    this.#prepared = agrees === undefined ? undefined : [agrees, shown];
  }

  /** Updates `processing`, trying until the returned function is called. Meanwhile, an answer covers what was known. */
  readNotice(): () => void {
    const read = (): void =>
      void this.client.notice().then(
        (notice) => {
          this.processing = notice.externalProcessing;
          clearInterval(timer);
        },
        () => undefined,
      );
    const timer = setInterval(read, NOTICE_AGAIN_MS);
    read();
    return () => clearInterval(timer);
  }

  /** `shown` is the processing whose sentence the user has on screen. */
  async answer(agrees: boolean, shown?: ExternalProcessing): Promise<void> {
    this.#isAnswering = true;
    try {
      await this.client.answer(agrees, shown);
      // Update immediately, since the server's notification may arrive later.
      this.consent = agrees ? 'agreed' : 'declined';
      this.#isNeeded = this.isAskedAgain = false;
    } finally {
      this.#isAnswering = false;
    }
  }

  /** Starts recording the user's room. This counts as the user's consent, unless they have declined. */
  async start(shown?: ExternalProcessing): Promise<void> {
    if (this.consent === undefined || (this.consent === 'agreed' && shown !== undefined))
      await this.answer(true, shown);
    await this.client.start();
  }

  #changed(room: string | undefined): void {
    const { client, current: before } = this;
    const { list, current } = client;
    Object.assign(this, { current, consent: client.consent, consents: client.consents });
    this.#isNeeded = client.consentNeeded;
    if (current !== undefined) this.wasRecorded = true;
    // The recording of a room that the user has left has not stopped.
    const change = recordingChange(before?.room === room ? before : undefined, current);
    // The consent prompt already says that recording has started.
    if (change !== undefined && !(change === 'started' && this.asks)) {
      const own = change === 'ended' || this.consent === undefined ? '' : recordingText.you[this.consent];
      this.notices.show({ key: 'recording', title: recordingText.changes[change], text: own });
    }
    this.#tellProblem(problemOf(list));
    this.#tellReady(list);
  }

  #tellProblem(problem: string | undefined): void {
    if (problem === this.problem) return;
    this.problem = problem;
    if (problem === undefined) this.notices.dismiss(PROBLEM);
    else this.notices.show({ key: PROBLEM, title: recordingText.problem, text: problem, stays: true });
  }

  /** Notifies the user when a recording that they were present for is ready. */
  #tellReady(list: readonly RecordingInfo[]): void {
    for (const { id, status } of list) {
      const isSeen = this.#seen.includes(id);
      if ((status === 'active' || status === 'paused') && !isSeen) this.#seen = [...this.#seen, id];
      if (status === 'ready' && isSeen) {
        this.#seen = this.#seen.filter((one) => one !== id);
        this.notices.show({
          key: `recording-${id}`,
          title: recordingText.ready,
          text: recordingText.play,
          run: () => this.open(id),
        });
      }
    }
  }
}
