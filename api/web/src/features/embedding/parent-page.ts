// The frame's end of the messages of `<plenary-meeting>`. The parent page is not trusted with devices or consent.
import type { FrameMessage, ParentMessage } from '@plenary/client';

export class ParentPage {
  /** The element names its origin in the frame's URL. `frame-ancestors` has ensured that the parent is allowed. */
  readonly #origin = new URLSearchParams(location.search).get('parent');

  send(message: FrameMessage): void {
    if (this.#origin !== null) parent.postMessage(message, this.#origin);
  }

  listen(handle: (message: ParentMessage) => void): void {
    addEventListener('message', ({ source, origin, data }: MessageEvent<ParentMessage | null>) => {
      if (source === parent && origin === this.#origin && data?.plenary) handle(data);
    });
  }

  /** Resolves to the state that the element has kept for us. A plain `<iframe>` has none. */
  greet(): Promise<unknown> {
    if (this.#origin === null) return Promise.resolve();
    return new Promise((resolve) => {
      this.listen((message) => {
        if (message.plenary === 'welcome') resolve(message.state);
      });
      this.send({ plenary: 'hello' });
    });
  }
}
