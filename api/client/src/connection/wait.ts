import { onNetworkChange } from './network-change';

const STEPS = 5;

export function wait(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/**
 * Waits for `ms` in several steps. On an overloaded machine the steps take longer, which leaves time to read a reply
 * that has already arrived.
 */
export async function waitInSteps(ms: number): Promise<void> {
  for (let step = 0; step < STEPS; step++) await wait(ms / STEPS);
}

/** A pause that can be ended early. A change of network ends it, too. */
export class Pause {
  #end: (() => void) | undefined;

  wait(ms: number): Promise<void> {
    // Even a timer of 0 ms lets the page render first, which delays a failover.
    if (ms <= 0) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        stopListening();
        resolve();
      };
      const timer = setTimeout(end, ms);
      const stopListening = onNetworkChange(end);
      this.#end = end;
    });
  }

  skip(): void {
    this.#end?.();
  }
}
