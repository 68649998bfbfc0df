// Adds a PDF to a meeting, page by page. The file itself never leaves the browser.
import { PlenaryError, type RenderedSlide, type Slides, type WhiteboardInfo } from '@plenary/client';
import { SvelteMap } from 'svelte/reactivity';

import { callErrorMessage } from '../../rest/errors';
import { checkFile, checkPages, Refusal, refusalOf } from './refusal';
import type { Pdf } from './render';

/** The server's limit for the name of a whiteboard, in characters. */
const NAME_LENGTH = 100;

export interface ImportTarget {
  slides: Pick<Slides, 'create' | 'add'>;
  /** The decks that the user may add pages to. */
  decks: readonly WhiteboardInfo[];
  /** The start of the occurrence that a new deck is for. */
  plannedFor?: string | undefined;
  /** Called when the deck can be presented. */
  onFirstPage?: (deck: string) => void;
}

/** The latest import of each meeting, by its id. It continues after the dialog is closed. */
export const imports = new SvelteMap<string, SlideImport>();

export class SlideImport {
  /** The id of the deck, once it exists. */
  deck = $state<string | undefined>();
  /** The number of stored pages. */
  done = $state(0);
  total = $state(0);
  error = $state('');
  isRunning = $state(false);

  /** Resolves when the import has ended. It sets `error` instead of rejecting. */
  async run(file: File, target: ImportTarget): Promise<void> {
    this.isRunning = true;
    addEventListener('beforeunload', warn);
    let pdf: Pdf | undefined;
    try {
      await checkFile(file);
      pdf = await import('./render').then(({ openPdf }) => openPdf(file)).catch(refuse);
      checkPages(pdf.pages);
      await this.#add(pdf, nameOf(file), target);
    } catch (cause) {
      // Deleting the deck is how an import is cancelled.
      const isCancelled = cause instanceof PlenaryError && cause.code === 'WHITEBOARD_NOT_FOUND';
      if (!isCancelled) this.error = cause instanceof Refusal ? cause.message : callErrorMessage(cause);
    } finally {
      pdf?.close();
      removeEventListener('beforeunload', warn);
      this.isRunning = false;
    }
  }

  async #add(pdf: Pdf, name: string, { slides, decks, plannedFor, onFirstPage }: ImportTarget): Promise<void> {
    const { pages } = pdf;
    const begun = decks.find((deck) => deck.name === name && lacksPagesOf(deck, pages));
    [this.deck, this.done, this.total] = [begun?.id, begun?.slides?.ready ?? 0, pages];
    const render = (page: number): Promise<RenderedSlide> => pdf.render(page).catch(refuse);
    const first = this.done + 1;
    // Render before creating the deck, so that a file that can't be rendered leaves nothing behind.
    let slide: RenderedSlide | undefined = await render(first);
    const deck = (this.deck ??= await slides.create(name, { plannedFor }));
    for (let page = first; slide !== undefined; page += 1) {
      const upload: Promise<void> = slides.add(deck, page, pages, slide).then(() => {
        this.done = page;
        if (page === first) onFirstPage?.(deck);
      });
      [slide] = await Promise.all([page < pages ? render(page + 1) : undefined, upload]);
    }
  }
}

/** Starts an import, which replaces the meeting's previous one in `imports`. */
export async function importPdf(meeting: string, file: File, target: ImportTarget): Promise<SlideImport> {
  const started = new SlideImport();
  imports.set(meeting, started);
  await started.run(file, target);
  return started;
}

/** Whether an import of this many pages was interrupted. A deck learns its length with its first page. */
const lacksPagesOf = ({ slides }: WhiteboardInfo, pages: number): boolean =>
  slides !== undefined && slides.ready < pages && (slides.pages === pages || slides.pages === 0);

const nameOf = ({ name }: File): string =>
  [...(name.replace(/\.pdf$/iu, '').trim() || name)].slice(0, NAME_LENGTH).join('').trim();

function refuse(cause: unknown): never {
  throw refusalOf(cause);
}

function warn(event: BeforeUnloadEvent): void {
  event.preventDefault();
}
