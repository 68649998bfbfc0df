// The reactive state of whiteboards.
import { WhiteboardList, type Meeting, type WhiteboardInfo } from '@plenary/client';
import { SvelteMap } from 'svelte/reactivity';

import { whiteboardsText } from './en';
import { COLOURS, type Pen } from './pen';

/** A rendered element. */
export interface DrawnElement {
  id: string;
  version: number;
  versionNonce: number;
  x: number;
  y: number;
}

/** An editor that displays a whiteboard. */
export interface WhiteboardView {
  /** Undefined until the editor is ready. */
  readonly drawn: DrawnElement[] | undefined;
  /** Undoes the user's last change. */
  undo(): void;
}

export class WhiteboardState {
  readonly client: WhiteboardList;
  /** The open editors, by whiteboard id. */
  readonly editors = new SvelteMap<string, WhiteboardView>();
  list = $state.raw<readonly WhiteboardInfo[]>([]);
  /** The whiteboard shown to everyone in the room. */
  shown = $state.raw<WhiteboardInfo | undefined>();
  /** The participant whose screen the user is annotating, and the annotation's whiteboard once it exists. */
  drawingOn = $state.raw<{ participant: string; id: string | undefined } | undefined>();
  /** The id of the deck that the user is drawing on. */
  drawingOnSlides = $state<string | undefined>();
  /** A file that was dropped on the call, until the user chooses whether to present it. */
  droppedSlides = $state.raw<File | undefined>();
  /** The deck that the dialog for a PDF is about. */
  exported = $state.raw<WhiteboardInfo | undefined>();
  /** The annotation tool and colour. */
  pen = $state.raw<Pen>({ tool: 'freedraw', colour: COLOURS.red });
  /** Set if the user has closed the shared whiteboard (`id` is undefined) or opened a different one. */
  #choice = $state.raw<{ id: string | undefined } | undefined>();
  #room: string | undefined;
  /** The shown and chosen whiteboards of rooms that the user has left, so that a closed whiteboard stays closed. */
  readonly #left = new SvelteMap<
    string | undefined,
    Pick<WhiteboardState, 'shown'> & { choice: { id: string | undefined } | undefined }
  >();
  /** The whiteboard that the user sees. */
  readonly open = $derived(
    this.#choice === undefined ? this.shown : this.list.find(({ id }) => id === this.#choice?.id),
  );

  constructor(readonly meeting: Meeting) {
    this.client = new WhiteboardList(meeting);
    this.client.on('changed', (list) => {
      const { shown } = this.client;
      this.#enter(meeting.me?.breakout_room);
      const chosen = this.#choice?.id;
      const isGone = chosen !== undefined && !list.some(({ id }) => id === chosen);
      // A newly shown whiteboard overrides the user's choice.
      if (isGone || (shown !== undefined && shown.id !== this.shown?.id)) this.#choice = undefined;
      this.list = list;
      this.shown = shown;
      this.#followDrawing();
    });
  }

  /** Binds drawing mode to one annotation, so that it doesn't carry over to the next screen share. */
  #followDrawing(): void {
    const { drawingOn: on } = this;
    if (on !== undefined) this.drawingOn = { ...on, id: on.id ?? this.client.annotationOf(on.participant)?.id };
  }

  #enter(room: string | undefined): void {
    if (room === this.#room) return;
    this.#left.set(this.#room, { shown: this.shown, choice: this.#choice });
    const before = this.#left.get(room);
    this.#room = room;
    this.shown = before?.shown;
    this.#choice = before?.choice;
  }

  /** Opens or closes a whiteboard for this user only. */
  choose(id: string | undefined): void {
    this.#choice = id === this.shown?.id ? undefined : { id };
  }

  /** Creates a whiteboard, and shows it to everybody. */
  async create(): Promise<void> {
    const names = this.list.map(({ name }) => name);
    let place = 1;
    while (names.includes(whiteboardsText.name(place))) place += 1;
    await this.client.create(whiteboardsText.name(place));
  }

  /** The annotation over a participant's shared screen. */
  annotationOf(participant: string): WhiteboardInfo | undefined {
    // The library is not reactive, so read `slots` to make the caller re-run when the slots change.
    void this.list;
    return this.client.annotationOf(participant);
  }

  /** Chooses another tool or colour. */
  take(change: Partial<Pen>): void {
    // Choosing a colour switches from the eraser to the pen.
    const tool = this.pen.tool === 'eraser' ? 'freedraw' : this.pen.tool;
    this.pen = { ...this.pen, tool, ...change };
  }

  /** Whether the user is annotating a participant's screen, or about to. */
  drawsOn(participant: string): boolean {
    const { drawingOn: on } = this;
    return on?.participant === participant && (on.id === undefined || on.id === this.annotationOf(participant)?.id);
  }

  /** Begins to draw on a deck. Without one, this ends drawing, also on a screen. */
  drawOnSlides(deck: string | undefined): void {
    this.drawingOn = undefined;
    this.drawingOnSlides = deck;
  }

  /** Begins to draw on the shared screen of a participant. */
  async annotate(participant: string): Promise<void> {
    const id = this.client.annotationOf(participant)?.id;
    // Set this before the request, because the new whiteboard can appear before the response arrives.
    this.drawingOn = { participant, id };
    this.drawingOnSlides = undefined;
    try {
      if (id === undefined) await this.client.annotate(participant);
    } catch (error) {
      this.drawingOn = undefined;
      throw error;
    }
  }
}
