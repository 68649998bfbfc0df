// Slides and the timelines of whiteboards. Each is loaded once and as a whole, so it outlasts its link.
import { SvelteMap } from 'svelte/reactivity';

import { isOld, type Links } from './links.svelte';
import { idOf } from './media';
import { availabilityOf, backOff, fetchPatiently } from './probe';

export class WholeFiles<T> {
  /** By id. The value is undefined while the file is loading, and after it has failed. */
  readonly #files = new SvelteMap<string, T | undefined>();
  #version: string | undefined;

  /** `free` releases what `read` has returned. `onfail` gets the id of a file that can't be loaded. */
  constructor(
    private readonly links: Links,
    private readonly read: (response: Response) => Promise<T>,
    private readonly onfail: (id: string) => void,
    private readonly free?: (file: T) => void,
  ) {}

  of(name: string): T | undefined {
    return this.#files.get(idOf(this.links.content, name));
  }

  /** Does nothing if the file is loaded, is loading or has failed. */
  load(name: string): void {
    const version = idOf(this.links.content, '');
    if (version !== this.#version) this.clear();
    this.#version = version;
    const id = idOf(this.links.content, name);
    if (this.#files.has(id)) return;
    this.#files.set(id, undefined);
    void this.#fetch(id, name).catch(async () => {
      // The recording may have a new version, whose files are loaded instead.
      await this.links.renew();
      if (this.#isWanted(id, name)) this.onfail(id);
    });
  }

  /** Lets a file that has failed be loaded again. */
  forget(id: string): void {
    if (this.#files.get(id) === undefined) this.#files.delete(id);
  }

  clear(): void {
    for (const file of this.#files.values()) if (file !== undefined) this.free?.(file);
    this.#files.clear();
  }

  #isWanted(id: string, name: string): boolean {
    return this.#files.has(id) && id === idOf(this.links.content, name);
  }

  async #fetch(id: string, name: string): Promise<void> {
    if (isOld(this.links.issuedAt)) await this.links.renew();
    if (!this.#isWanted(id, name)) return;
    const response = await fetchPatiently(this.links.to(name));
    const answer = availabilityOf(response);
    if (answer === 'failed') throw new Error(`the server responded with status ${String(response.status)}`);
    if (answer !== 'available') return backOff(answer).then(() => this.#fetch(id, name));
    const file = await this.read(response);
    if (this.#isWanted(id, name)) this.#files.set(id, file);
    else this.free?.(file);
  }
}
