// What a learning platform has sent for its room. A host's browser turns its documents into decks.
import { type ResponseData, Slides } from '@plenary/client';
import { SvelteMap } from 'svelte/reactivity';

import { callErrorMessage } from '../../rest/errors';
import type { Notices } from '../../ui/notices.svelte';
import { fontNotice, importSlides, imports } from '../slides/import.svelte';
import type { WhiteboardState } from '../whiteboards/whiteboards.svelte';
import { platformRoomText } from './en-live';

type Details = ResponseData<'GET', `api/meeting/${string}/platform`>;
export type SentDocument = NonNullable<Details['documents']>[number];

/** The interval of a host's requests while a node downloads a document. */
const LOADING_MS = 2000;
/** The interval at other times. No notification announces a document that is sent during the meeting. */
const IDLE_MS = 15_000;

export class PlatformRoom {
  /** Empty if the meeting's application is not a learning platform. */
  details = $state.raw<Details>({});
  /** Why this browser has failed to import a document, by its id. Deleting an entry tries again. */
  readonly errors = new SvelteMap<string, string>();
  /** A response that was under way can still list these documents. */
  #removed = $state.raw<readonly string[]>([]);
  #isImporting = $state(false);
  readonly exists = $derived(this.details.documents !== undefined);
  readonly documents = $derived((this.details.documents ?? []).filter(({ id }) => !this.#removed.includes(id)));

  constructor(
    private readonly whiteboards: WhiteboardState,
    private readonly notices: Notices,
    /** Sends a file in the chat. */
    private readonly handOut: (file: File) => void,
  ) {}

  /** Loads the details, and keeps them current for a host. Returns a function that stops. */
  follow(isHost: boolean): () => void {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isStopped = false;
    const load = async (): Promise<void> => {
      const details = await this.whiteboards.meeting.rest('GET', 'platform').catch(() => undefined);
      if (isStopped) return;
      this.details = details ?? this.details;
      const isLoading = this.documents.some(({ status }) => status === 'loading');
      if (details === undefined || (isHost && this.exists))
        timer = setTimeout(() => void load(), isLoading ? LOADING_MS : IDLE_MS);
    };
    void load();
    return () => {
      isStopped = true;
      clearTimeout(timer);
    };
  }

  /** The document to import now. They keep the platform's order, because the first one is shown. */
  get next(): SentDocument | undefined {
    if (this.#isImporting || imports.get(this.whiteboards.meeting.id)?.isRunning) return undefined;
    const first = this.documents.find(({ id, status }) => status !== 'failed' && !this.errors.has(id));
    return first?.status === 'ready' ? first : undefined;
  }

  /** Each step is idempotent, so another page can repeat or continue the import. */
  async import(sent: SentDocument): Promise<void> {
    this.#isImporting = true;
    const error = await this.#import(sent).catch(callErrorMessage);
    if (error === '') this.remove(sent);
    else this.errors.set(sent.id, error);
    this.#isImporting = false;
  }

  remove({ id }: SentDocument): void {
    this.#removed = [...this.#removed, id];
    // If this fails, the next host's page repeats it.
    this.whiteboards.meeting.rest('DELETE', `platform/documents/${id}`).catch(() => undefined);
  }

  /** Resolves to the import's error message, which is empty after a success. */
  async #import({ id, name, deck, downloadable }: SentDocument): Promise<string> {
    const { meeting } = this.whiteboards;
    const slides = new Slides(meeting);
    const file = new File([await meeting.download(`platform/documents/${id}`)], name);
    const create = (name: string): Promise<string> =>
      meeting.rest('PUT', `platform/documents/${id}/deck`, { name }).then(() => deck);
    const announce = (): void => this.notices.show({ key: 'slides', title: platformRoomText.added, text: name });
    const { error } = await importSlides(meeting.id, [file], {
      slides: Object.assign(slides, { create }),
      onFonts: (fonts) => this.notices.show(fontNotice(fonts)),
      decks: this.whiteboards.list.filter((one) => one.id === deck),
      onFirstPage: () => (this.#opensClass(deck) ? void slides.show(deck).catch(announce) : announce()),
    });
    if (error === '' && downloadable) this.handOut(file);
    return error;
  }

  /** Only the meeting's first deck is shown, once, and it doesn't replace a whiteboard. */
  #opensClass(deck: string): boolean {
    const { list, shown } = this.whiteboards;
    return !shown && list.every(({ id, slides }) => !slides || (id === deck && slides.presenter === undefined));
  }
}
