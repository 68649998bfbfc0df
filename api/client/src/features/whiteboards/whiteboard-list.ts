// The list of a meeting's whiteboards, and the requests that change it.
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import type { WhiteboardInfo } from '../../protocol/messages';

export interface WhiteboardsEvents {
  /** The list of whiteboards has changed. Not emitted for changes of their content. */
  changed: readonly WhiteboardInfo[];
}

/** `Whiteboards` without `open`, for a page that loads `OpenWhiteboard` only when it is needed. */
export class WhiteboardList extends Emitter<WhiteboardsEvents> {
  /** The whiteboards, oldest first, without the drawings on shared screens. */
  list: readonly WhiteboardInfo[] = [];
  #all: readonly WhiteboardInfo[] = [];
  /** The node that we joined has not sent its whiteboards yet. */
  #isOutdated = false;

  constructor(protected readonly meeting: Meeting) {
    super();
    meeting.on('joined', () => (this.#isOutdated = true));
    meeting.on('whiteboards', ({ whiteboards }) => this.#set(whiteboards));
    // The node sends its whiteboards before `settings`, and omits the message if there are none.
    meeting.on('settings', () => {
      if (this.#isOutdated && this.#all.length > 0) this.#set([]);
    });
    // Whiteboards are per room, so a room change alters the list.
    meeting.on('room', () => this.emit('changed', this.list));
  }

  /** The whiteboard shown to everyone in our room. */
  get shown(): WhiteboardInfo | undefined {
    return this.list.find(({ shown, room }) => shown === true && room === this.meeting.me?.breakout_room);
  }

  /** The annotation over a participant's shared screen. */
  annotationOf(participant: string): WhiteboardInfo | undefined {
    return this.#all.find(({ annotates }) => annotates === participant);
  }

  /** Creates a whiteboard, and shows it to everybody in our room. Returns its id. */
  async create(name?: string, { shown = true } = {}): Promise<string> {
    const { id } = await this.meeting.rest('POST', 'whiteboards', { ...(name !== undefined && { name }), shown });
    return String(id);
  }

  /** Creates an annotation over a participant's shared screen, for everyone to draw on. Returns its whiteboard id. */
  async annotate(participant: string): Promise<string> {
    const { id } = await this.meeting.rest('POST', 'whiteboards', { annotates: participant });
    return String(id);
  }

  /** Shows a whiteboard to everybody in our room, or hides it. */
  async show(whiteboard: string, shown = true): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(whiteboard), { shown });
  }

  /** Renames a whiteboard. Only hosts and its creator may do so. */
  async rename(whiteboard: string, name: string): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(whiteboard), { name });
  }

  /** Deletes a whiteboard. Only hosts and its creator may do so. */
  async delete(whiteboard: string): Promise<void> {
    await this.meeting.rest('DELETE', pathOf(whiteboard));
  }

  /** A whiteboard as an Excalidraw file, with its images. */
  async export(whiteboard: string): Promise<Blob> {
    return this.meeting.download(`${pathOf(whiteboard)}/export`);
  }

  /** Uploads an image to a whiteboard. Returns its id, which is the `fileId` of an element of the type `image`. */
  async addImage(whiteboard: string, image: Blob): Promise<string> {
    return (await this.meeting.upload('', image, { whiteboard })).id;
  }

  /** The content of an image. */
  async image(id: string): Promise<Blob> {
    return this.meeting.download(`files/${encodeURIComponent(id)}`);
  }

  #set(whiteboards: readonly WhiteboardInfo[]): void {
    this.#isOutdated = false;
    this.#all = whiteboards;
    this.list = whiteboards.filter(({ annotates }) => annotates === undefined);
    this.emit('changed', this.list);
  }
}

function pathOf(whiteboard: string): string {
  return `whiteboards/${encodeURIComponent(whiteboard)}`;
}
