// The browser's storage. It can be disabled, full or damaged, in which case reads find nothing and writes do nothing.

class Store {
  /** Even reading the global variable throws if storage is disabled. */
  constructor(private readonly open: () => Storage) {}

  get(key: string): string | undefined {
    return attempt(() => this.open().getItem(key)) ?? undefined;
  }

  /** `undefined` removes the key. */
  set(key: string, value: string | undefined): void {
    attempt(() => (value === undefined ? this.open().removeItem(key) : this.open().setItem(key, value)));
  }

  getJson(key: string): unknown {
    return attempt((): unknown => JSON.parse(this.get(key) ?? ''));
  }

  setJson(key: string, value: unknown): void {
    this.set(key, JSON.stringify(value));
  }

  removeIf(matches: (key: string) => boolean): void {
    for (const key of attempt(() => Object.keys(this.open())) ?? []) if (matches(key)) this.set(key, undefined);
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
