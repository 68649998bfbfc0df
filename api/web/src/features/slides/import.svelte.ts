// Adds slides to a meeting, page by page. Only an office document leaves the browser as a file, to be converted.
import { PlenaryError, type RenderedSlide, type Slides, type WhiteboardInfo } from '@plenary/client';
import { SvelteMap } from 'svelte/reactivity';

import { callErrorMessage } from '../../rest/errors';
import type { Notice } from '../../ui/notices.svelte';
import { openFiles } from './open-files';
import type { Pages } from './page-images';
import { checkPages, Refusal } from './refusal';
import { slideTexts } from './texts.svelte';

/** The server's limit for the name of a whiteboard, in characters. */
const NAME_LENGTH = 100;

export interface ImportTarget {
  slides: Pick<Slides, 'create' | 'add' | 'conversionLimit' | 'convert'>;
  /** The decks that the user may add pages to. */
  decks: readonly WhiteboardInfo[];
  /** The start of the occurrence that a new deck is for. */
  plannedFor?: string | undefined;
  /** Called when the deck can be presented. */
  onFirstPage?: (deck: string) => void;
  /** Called with {@link SlideImport.replacedFonts}, if there are any. */
  onFonts?: (fonts: string[]) => void;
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
  /** The fonts of an office document that the server lacks. */
  replacedFonts = $state.raw<string[]>([]);

  /** Resolves when the import has ended. It sets `error` instead of rejecting. */
  async run(files: File[], target: ImportTarget): Promise<void> {
    this.isRunning = true;
    addEventListener('beforeunload', warn);
    let opened: Pages | undefined;
    try {
      opened = await openFiles(files, target.slides, (fonts) => {
        this.replacedFonts = fonts;
        target.onFonts?.(fonts);
      });
      checkPages(opened.pages);
      await this.#add(opened, nameOf(files[0]?.name ?? ''), target);
    } catch (cause) {
      // Deleting the deck is how an import is cancelled.
      const isCancelled = cause instanceof PlenaryError && cause.code === 'WHITEBOARD_NOT_FOUND';
      if (!isCancelled) this.error = cause instanceof Refusal ? cause.message : callErrorMessage(cause);
    } finally {
      opened?.close();
      removeEventListener('beforeunload', warn);
      this.isRunning = false;
    }
  }

  async #add(opened: Pages, name: string, { slides, decks, plannedFor, onFirstPage }: ImportTarget): Promise<void> {
    const { pages } = opened;
    const begun = decks.find((deck) => deck.name === name && lacksPagesOf(deck, pages));
    [this.deck, this.done, this.total] = [begun?.id, begun?.slides?.ready ?? 0, pages];
    const first = this.done + 1;
    // Render before creating the deck, so that a file that can't be rendered leaves nothing behind.
    let slide: RenderedSlide | undefined = await opened.render(first);
    const deck = (this.deck ??= await slides.create(name, { plannedFor }));
    for (let page = first; slide !== undefined; page += 1) {
      const upload: Promise<void> = slides.add(deck, page, pages, slide).then(() => {
        this.done = page;
        if (page === first) onFirstPage?.(deck);
      });
      [slide] = await Promise.all([page < pages ? opened.render(page + 1) : undefined, upload]);
    }
  }
}

/** Starts an import, which replaces the meeting's previous one in `imports`. */
export async function importSlides(meeting: string, files: File[], target: ImportTarget): Promise<SlideImport> {
  const started = new SlideImport();
  imports.set(meeting, started);
  await started.run(files, target);
  return started;
}

/** Tells a user who doesn't see the list of slides that fonts were replaced. */
export const fontNotice = (fonts: string[]): Notice => ({
  key: 'fonts',
  title: slideTexts.slides.replacedFonts(fonts.join(', ')),
  text: '',
  stays: true,
});

/** Whether an import of this many pages was interrupted. A deck learns its length with its first page. */
const lacksPagesOf = ({ slides }: WhiteboardInfo, pages: number): boolean =>
  slides !== undefined && slides.ready < pages && (slides.pages === pages || slides.pages === 0);

const nameOf = (name: string): string =>
  [...(name.replace(/\.[a-z]{3,4}$/iu, '').trim() || name)].slice(0, NAME_LENGTH).join('').trim();

function warn(event: BeforeUnloadEvent): void {
  event.preventDefault();
}
