// The recent images of a deck, so that turning back and forth downloads nothing.
import type { Slides } from '@plenary/client';

export type SlideSize = 'small' | 'large';

const KEPT = 20;

export class SlideImages {
  /** The least recently used comes first. */
  readonly #images = new Map<string, Promise<Blob>>();

  constructor(
    private readonly slides: Pick<Slides, 'image'>,
    private readonly deck: string,
  ) {}

  load(page: number, size: SlideSize): Promise<Blob> {
    const key = `${String(page)}/${size}`;
    const image =
      this.#images.get(key) ??
      this.slides.image(this.deck, page, size).catch((error: unknown) => {
        this.#images.delete(key);
        throw error;
      });
    this.#images.delete(key);
    this.#images.set(key, image);
    for (const old of [...this.#images.keys()].slice(0, -KEPT)) this.#images.delete(old);
    return image;
  }
}
