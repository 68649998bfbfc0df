// The page that a presenter has asked for. Their screen shows it immediately, and further keys count from it.

/** How long to wait for the news of an accepted turn. It never comes if another presenter has turned the page too. */
const CONFIRMATION_MS = 2000;

export class Turns {
  #requested = $state<number | undefined>();
  #isAccepted = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #latest = 0;

  constructor(
    /** The page that everyone sees. */
    private readonly current: () => number | undefined,
    private readonly send: (page: number) => Promise<void>,
  ) {}

  get page(): number | undefined {
    return this.#requested ?? this.current();
  }

  /** If the server refuses, this returns to the current page, and rejects. */
  async turn(page: number): Promise<void> {
    if (page === this.page) return;
    clearTimeout(this.#timer);
    [this.#requested, this.#isAccepted] = [page, false];
    const own = (this.#latest += 1);
    try {
      await this.send(page);
    } catch (error) {
      if (own !== this.#latest) return;
      this.#requested = undefined;
      throw error;
    }
    if (own !== this.#latest) return;
    this.#isAccepted = true;
    this.#timer = setTimeout(() => (this.#requested = undefined), CONFIRMATION_MS);
    this.follow();
  }

  /** Call this when the current page changes. */
  follow(): void {
    if (this.current() === this.#requested && this.#isAccepted) this.#requested = undefined;
  }
}
