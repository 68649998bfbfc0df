// A paginated list of polls or questions. The server sends the latest items whenever we join a node, and further pages
// on request.

export interface Page<Item> {
  items: readonly Item[];
  /** The cursor of the next page; undefined after the last one. */
  next: string | undefined;
  /** The server has left out items that belong on this page. */
  isIncomplete?: boolean;
}

const PAGE_SIZE = 50;

export class PagedList<Item extends { id: string }> {
  /** Whether the server may have more items. */
  hasMore = false;
  readonly #items = new Map<string, Item>();
  /** Items that the newly joined node did not send. They may have changed or been deleted. */
  readonly #doubtful = new Set<string>();
  /** Items deleted since the last join. A page that is still loading may contain them. */
  readonly #deleted = new Set<string>();
  /** Changes to unloaded or doubtful items since the last join. A page that is still loading may lack them. */
  readonly #changes = new Map<string, Partial<Item>>();
  /** Items changed since the first page was requested. New votes may have moved them to an earlier page. */
  readonly #moved = new Set<string>();
  #cursor: string | undefined;
  /** Incremented with each join. */
  #joins = 0;
  #loading: Promise<void> | undefined;

  constructor(
    /** Requests the page with this query. */
    private readonly load: (query: string) => Promise<Page<Item>>,
    /** Called after pages were loaded. */
    private readonly loaded: () => void,
  ) {}

  get items(): Item[] {
    return [...this.#items.values()];
  }

  get(id: string): Item | undefined {
    return this.#items.get(id);
  }

  /** Applies the latest items from a node. Items that we already have stay visible. */
  reset(latest: readonly Item[], more: boolean): void {
    this.#joins += 1;
    this.#cursor = undefined;
    this.hasMore = more;
    this.#doubtful.clear();
    this.#deleted.clear();
    this.#changes.clear();
    this.#moved.clear();
    if (more) for (const id of this.#items.keys()) this.#doubtful.add(id);
    else this.#items.clear();
    for (const item of latest) this.set(item);
    // Ignore failures: the next node that we join sends the items again.
    if (this.#doubtful.size > 0) this.loadMore().catch(() => undefined);
  }

  set(item: Item): void {
    this.#items.set(item.id, item);
    this.#deleted.delete(item.id);
    this.#settle(item.id);
  }

  /** Changes an item, now or when it is loaded. */
  update(id: string, changes: Partial<Item>): void {
    const item = this.#items.get(id);
    if (item !== undefined) this.#items.set(id, { ...item, ...changes });
    if (item !== undefined && !this.#doubtful.has(id)) return;
    this.#changes.set(id, { ...this.#changes.get(id), ...changes } as Partial<Item>);
    this.#moved.add(id);
  }

  delete(id: string): void {
    this.#items.delete(id);
    this.#deleted.add(id);
    this.#settle(id);
  }

  /** Loads pages until a page contains a new item. */
  async loadMore(): Promise<void> {
    this.#loading ??= this.#loadPages().finally(() => (this.#loading = undefined));
    return this.#loading;
  }

  async loadAll(): Promise<void> {
    while (this.hasMore) await this.loadMore();
  }

  /** Marks an item as up to date. */
  #settle(id: string): void {
    this.#doubtful.delete(id);
    this.#changes.delete(id);
    this.#moved.delete(id);
  }

  async #loadPages(): Promise<void> {
    let hasNew = false;
    // Restart from the first page, because items may have moved to pages that were already loaded.
    if (this.#moved.size > 0) this.#cursor = undefined;
    while (this.hasMore && (!hasNew || this.#doubtful.size > 0)) {
      const joins = this.#joins;
      if (this.#cursor === undefined) this.#moved.clear();
      const cursor = this.#cursor === undefined ? '' : `&cursor=${encodeURIComponent(this.#cursor)}`;
      const { items, next } = await this.load(`limit=${String(PAGE_SIZE)}${cursor}`);
      // Restart, because the new node's order can differ.
      if (joins !== this.#joins) continue;
      for (const item of items) {
        // Skip deleted items, and keep our own copy of an item, which is newer unless it came from the previous node.
        if (this.#deleted.has(item.id) || (this.#items.has(item.id) && !this.#doubtful.has(item.id))) continue;
        hasNew = true;
        this.set({ ...item, ...this.#changes.get(item.id) });
      }
      this.#cursor = next;
      this.hasMore = next !== undefined || this.#moved.size > 0;
    }
    // A doubtful item that appeared on none of the pages has been deleted.
    if (!this.hasMore) for (const id of this.#doubtful) this.delete(id);
    this.loaded();
  }
}
