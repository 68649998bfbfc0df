// The latest description of a recording, and the links to its files, which expire after five minutes.
import { localUrl } from '../../../rest/link';
import type { Content } from './media';

/** Links are renewed at this age. */
const LINKS_MS = 4 * 60_000;
/** The delay before a failed renewal is retried. */
const RENEW_AGAIN_MS = 5000;

/** Uses the wall clock, because `performance.now()` stops while the computer sleeps. */
export const isOld = (linkedAt: number): boolean => Date.now() - linkedAt > LINKS_MS;

export class Links {
  content = $state.raw() as Content;
  /** When the links were issued, as a `Date.now()` timestamp. */
  issuedAt = Date.now();
  #askedAt = 0;
  #renewal: Promise<void> | undefined;

  /** `fetchAgain` calls `replace` before it resolves. */
  constructor(
    content: Content,
    private readonly fetchAgain: () => Promise<void>,
  ) {
    this.content = content;
  }

  replace(content: Content): void {
    [this.content, this.issuedAt] = [content, Date.now()];
  }

  /** Applies details that change nothing in the layout, such as a finished composite. */
  replaceDetails(recording: Content['recording']): void {
    this.content = { ...this.content, recording };
  }

  to(name: string): string {
    const { recording, layout } = this.content;
    const own = [...recording.files, ...recording.tracks].find((file) => file.name === name);
    return localUrl(own?.url ?? layout.file_url.replace('{name}', encodeURIComponent(name)));
  }

  /** If the renewal fails, the old links stay in use. */
  renew(): Promise<void> {
    this.#askedAt = Date.now();
    this.#renewal ??= this.fetchAgain()
      .catch(() => undefined)
      .finally(() => (this.#renewal = undefined));
    return this.#renewal;
  }

  renewIfDue(): void {
    if (isOld(this.issuedAt) && Date.now() - this.#askedAt > RENEW_AGAIN_MS) void this.renew();
  }

  /** Whether a link of this time is old, and there is a better one. */
  areNewerThan(linkedAt: number): boolean {
    return isOld(linkedAt) && !isOld(this.issuedAt);
  }
}
