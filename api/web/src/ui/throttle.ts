// Limits how often values are sent. The first is sent immediately; after that, only the newest in each interval.

export class Throttle<T> {
  #timer: ReturnType<typeof setTimeout> | undefined;
  #next: { value: T } | undefined;
  #lastSent: string | undefined;

  constructor(
    public intervalMs: number,
    private readonly send: (value: T) => void,
  ) {}

  /** Skips a value that equals the last one sent. */
  push(value: T): void {
    this.#next = { value };
    if (this.#timer === undefined) this.#flush();
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#next = undefined;
  }

  #flush(): void {
    const next = this.#next;
    this.#next = undefined;
    this.#timer = undefined;
    if (next === undefined) return;
    const json = JSON.stringify(next.value);
    if (json === this.#lastSent) return;
    this.#lastSent = json;
    this.#timer = setTimeout(() => this.#flush(), this.intervalMs);
    this.send(next.value);
  }
}
