// Other participants' pointers on a whiteboard. Excalidraw gives each person the same colour in every browser.
import type { Collaborator, ExcalidrawImperativeAPI, SocketId } from '@excalidraw/excalidraw/types';
import type { OpenWhiteboard, WhiteboardPointer } from '@plenary/client';

const INTERVAL_MS = 50;

/** A pointer disappears this long after its last movement. */
const SHOWN_MS = 15_000;

export class Cursors {
  readonly #pointers = new Map<string, { pointer: WhiteboardPointer; at: number }>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isOutdated = false;
  readonly #unsubscribe: () => void;

  /** `nameOf` returns undefined for people who have left. */
  constructor(
    private readonly api: ExcalidrawImperativeAPI,
    whiteboard: OpenWhiteboard,
    private readonly nameOf: (participant: string) => string | undefined,
  ) {
    this.#unsubscribe = whiteboard.on('pointer', (pointer) => {
      // A slide shows this pointer itself, also without the editor.
      if (pointer.tool === 'dot') return;
      this.#pointers.set(pointer.participant, { pointer, at: performance.now() });
      if (this.#isOutdated) return;
      this.#isOutdated = true;
      this.#showIn(INTERVAL_MS);
    });
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#unsubscribe();
  }

  #showIn(delay: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#show(), delay);
  }

  #show(): void {
    this.#isOutdated = false;
    const collaborators = new Map<SocketId, Collaborator>();
    for (const [participant, { pointer, at }] of this.#pointers) {
      const name = this.nameOf(participant);
      if (name === undefined || performance.now() > at + SHOWN_MS) this.#pointers.delete(participant);
      else collaborators.set(participant as SocketId, toCollaborator(pointer, name));
    }
    this.api.updateScene({ collaborators });
    if (this.#pointers.size > 0) this.#showIn(SHOWN_MS / 5);
  }
}

function toCollaborator(
  { participant, x, y, tool, button, selected }: WhiteboardPointer,
  username: string,
): Collaborator {
  return {
    id: participant,
    username,
    pointer: { x, y, tool: tool === 'laser' ? 'laser' : 'pointer' },
    button: button === 'down' ? 'down' : 'up',
    selectedElementIds: Object.fromEntries(
      (Array.isArray(selected) ? selected : []).map((id) => [String(id), true as const]),
    ),
  };
}
