/** Code that is loaded separately from the call. Once it has arrived, it can be shown without waiting for a promise. */
export class OnDemand<Module> {
  module = $state.raw<Module | undefined>();
  hasFailed = $state(false);
  readonly #fetch: () => Promise<Module>;

  constructor(fetch: () => Promise<Module>) {
    this.#fetch = fetch;
  }

  /** Resolves to whether the code has loaded. After a failure, another call tries again. */
  async load(): Promise<boolean> {
    this.hasFailed = false;
    try {
      this.module = await this.#fetch();
      return true;
    } catch {
      this.hasFailed = true;
      return false;
    }
  }
}

/** Waits for the translation of code that has texts of its own. */
export async function withTexts<Module extends { loadTexts(): Promise<unknown> }>(module: Module): Promise<Module> {
  await module.loadTexts();
  return module;
}
