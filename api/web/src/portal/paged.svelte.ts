// A list that is loaded page by page.

export interface Page<T> {
  items: readonly T[];
  /** The cursor of the next page, if there is one. */
  next: string | undefined;
  /** The server has left out items that belong on this page. */
  isIncomplete?: boolean;
}

/** Starts to load when it is created. For other filters, create another list, for example with `$derived`. */
export class Paged<T> {
  items = $state.raw<readonly T[]>([]);
  hasMore = $state(true);
  isIncomplete = $state(false);
  isLoading = $state(true);
  error = $state.raw<unknown>();
  #cursor: string | undefined;
  /** Counts the requests, so that an outdated response can be ignored. */
  #request = 0;

  constructor(private readonly read: (cursor: string | undefined) => Promise<Page<T>>) {
    void this.#load(undefined);
  }

  /** Appends the next page. */
  async more(): Promise<void> {
    if (this.isLoading) return;
    this.isLoading = true;
    await this.#load(this.#cursor);
  }

  /** Replaces the items with the first page. The old items stay until it arrives. */
  reload(): Promise<void> {
    return this.#load(undefined);
  }

  async #load(cursor: string | undefined): Promise<void> {
    const request = ++this.#request;
    try {
      const { items, next, isIncomplete = false } = await this.read(cursor);
      if (request !== this.#request) return;
      this.items = cursor === undefined ? items : [...this.items, ...items];
      this.hasMore = next !== undefined;
      this.isIncomplete = isIncomplete || (cursor !== undefined && this.isIncomplete);
      this.#cursor = next;
      this.error = undefined;
    } catch (error) {
      if (request !== this.#request) return;
      this.#cursor = cursor;
      this.error = error;
    }
    this.isLoading = false;
  }
}

/** The items of all pages, for a list that is searched or sorted here. */
export async function readAll<T>(read: (cursor: string | undefined) => Promise<Page<T>>): Promise<T[]> {
  let page = await read(undefined);
  const items = [...page.items];
  while (page.next !== undefined) {
    page = await read(page.next);
    items.push(...page.items);
  }
  return items;
}
