// The browser's storage. It can be disabled, full or damaged, in which case reads find nothing and writes do nothing.

/** Whether another page embeds this one. */
export const isFramed = globalThis.top !== globalThis.self;

/** A frame on the same site shares the storage of ordinary tabs, but must not act as the people who used those. */
const PREFIX = isFramed ? 'frame.' : '';

class Store {
  /** Even reading the global variable throws if storage is disabled. */
  constructor(private readonly open: () => Storage) {}

  get(key: string): string | undefined {
    return attempt(() => this.open().getItem(PREFIX + key)) ?? undefined;
  }

  /** `undefined` removes the key. */
  set(key: string, value: string | undefined): void {
    attempt(() =>
      value === undefined ? this.open().removeItem(PREFIX + key) : this.open().setItem(PREFIX + key, value),
    );
  }

  getJson(key: string): unknown {
    return attempt((): unknown => JSON.parse(this.get(key) ?? ''));
  }

  setJson(key: string, value: unknown): void {
    this.set(key, JSON.stringify(value));
  }

  removeIf(matches: (key: string) => boolean): void {
    const own = attempt(() => Object.keys(this.open()))?.filter((key) => key.startsWith(PREFIX)) ?? [];
    for (const key of own.map((key) => key.slice(PREFIX.length))) if (matches(key)) this.set(key, undefined);
  }
}

export function attempt<T>(use: () => T): T | undefined {
  try {
    return use();
  } catch {
    return undefined;
  }
}

export const inBrowser = new Store(() => localStorage);
export const inTab = new Store(() => sessionStorage);
