// The recent images of a deck, so that turning back and forth downloads nothing.
import type { Slides } from '@plenary/client';

import { ignoreFailedRequest } from '../../rest/errors';

export type SlideSize = 'small' | 'large';

const KEPT = 20;
/** The requests of a large audience for the next page, and for a large image, are spread over this time. */
export const SPREAD_MS = 3000;

export class SlideImages {
  /** The least recently used comes first. */
  readonly #images = new Map<string, Promise<Blob>>();
  #sealed: { page: number; open: ReturnType<Slides['prefetch']> } | undefined;

  constructor(
    private readonly slides: Pick<Slides, 'image' | 'prefetch'>,
    private readonly deck: string,
    /** The key of a page, while it is shown. */
    private readonly keyOf: (page: number) => string | undefined,
  ) {}

  load(page: number, size: SlideSize): Promise<Blob> {
    const key = `${String(page)}/${size}`;
    const image =
      this.#images.get(key) ??
      this.#download(page, size).catch((error: unknown) => {
        this.#images.delete(key);
        throw error;
      });
    this.#images.delete(key);
    this.#images.set(key, image);
    for (const old of [...this.#images.keys()].slice(0, -KEPT)) this.#images.delete(old);
    return image;
  }

  /** Downloads the page after the current one, which is encrypted until it is shown. The result cancels that. */
  prefetch(page: number): () => void {
    const timer = setTimeout(() => {
      if (!isSecureContext || this.#images.has(`${String(page)}/small`)) return;
      this.#sealed = { page, open: this.slides.prefetch(this.deck, page) };
      this.#sealed.open.catch(ignoreFailedRequest);
    }, Math.random() * SPREAD_MS);
    return () => clearTimeout(timer);
  }

  #download(page: number, size: SlideSize): Promise<Blob> {
    const plain = (): Promise<Blob> => this.slides.image(this.deck, page, size);
    const key = size === 'small' && this.#sealed?.page === page ? this.keyOf(page) : undefined;
    return key === undefined || this.#sealed === undefined
      ? plain()
      : this.#sealed.open.then((open) => open(key)).catch(plain);
  }
}
