// The player's media elements. They are reused for different files, because Safari lets an element play sound only
// after a click has started that same element.
import { MAX_PICTURES, type Medium } from './media';

/** A file with a link to it. */
export interface LoadedMedium {
  medium: Medium;
  url: string;
  /** When the link was issued, as a `Date.now()` timestamp. */
  linkedAt: number;
}

/** The player's media elements. The sound has an `audio` element, which phones keep playing in the background. */
export const ELEMENTS = [...Array<'video'>(MAX_PICTURES).fill('video'), 'audio'];

export class ElementPool {
  /** The file loaded in each of `ELEMENTS`. */
  files = $state.raw<readonly (LoadedMedium | undefined)[]>(ELEMENTS.map(() => undefined));
  readonly #elements: (HTMLMediaElement | undefined)[] = [];

  /** Registers an element as one of `ELEMENTS`, until the returned function is called. */
  attach(index: number, element: HTMLMediaElement): () => void {
    this.#elements[index] = element;
    setSource(element, this.files[index]);
    return () => {
      this.#elements[index] = undefined;
      setSource(element, undefined);
    };
  }

  fileOf(medium: Medium): LoadedMedium | undefined {
    return this.files[this.#indexOf(medium)];
  }

  elementOf(medium: Medium): HTMLMediaElement | undefined {
    return this.#elements[this.#indexOf(medium)];
  }

  /** Loads a file into a free element, or reloads it in the element that already has it. */
  load(file: LoadedMedium): void {
    const own = this.#indexOf(file.medium);
    const tag = file.medium.kind === 'sound' ? 'audio' : 'video';
    this.#set(
      own >= 0 ? own : ELEMENTS.findIndex((one, index) => one === tag && this.files[index] === undefined),
      file,
    );
  }

  /** Keeps these files loaded, and frees all other elements. */
  retain(media: readonly Medium[]): void {
    this.files.forEach((file, index) => {
      if (file !== undefined && !media.some(({ id }) => id === file.medium.id)) this.#set(index, undefined);
    });
  }

  /** Call this in a click handler. The browser then allows each element to load and play any file. */
  unlock(): void {
    for (const element of this.#elements) {
      // A file that has ended would start again.
      if (element?.paused !== true || element.ended) continue;
      element.play().catch(() => undefined);
      element.pause();
    }
  }

  #indexOf({ id }: Medium): number {
    return this.files.findIndex((file) => file?.medium.id === id);
  }

  #set(index: number, file: LoadedMedium | undefined): void {
    this.files = this.files.map((one, at) => (at === index ? file : one));
    const element = this.#elements[index];
    if (element !== undefined) setSource(element, file);
  }
}

function setSource(element: HTMLMediaElement, file: LoadedMedium | undefined): void {
  if (file === undefined) element.removeAttribute('src');
  else element.src = file.url;
  // Call `load`, or browsers keep the previous file's connection open.
  element.load();
}
