// A page's filters. They are in the URL, so that they survive a reload and can be shared.
import { SvelteURLSearchParams } from 'svelte/reactivity';

export class Query {
  readonly #values = new SvelteURLSearchParams(location.search);

  /** Empty if the filter is not set. */
  get(name: string): string {
    return this.#values.get(name) ?? '';
  }

  /** The filter's value, if it is one of these. */
  oneOf<T extends string>(name: string, choices: readonly T[]): T | undefined {
    return choices.find((choice) => choice === this.get(name));
  }

  /** An empty value removes a filter. */
  set(changes: Record<string, string>): void {
    // Start from the address bar, because another component of the page may have changed its own filters.
    // eslint-disable-next-line svelte/prefer-svelte-reactivity -- A temporary value.
    const url = new URL(location.href);
    for (const values of [this.#values, url.searchParams]) {
      for (const [name, value] of Object.entries(changes)) {
        if (value === '') values.delete(name);
        else values.set(name, value);
      }
    }
    history.replaceState(history.state, '', url.href);
  }
}
