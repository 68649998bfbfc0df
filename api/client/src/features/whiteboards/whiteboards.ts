// The whiteboards of a meeting, and the drawings on shared screens.
import { OpenWhiteboard } from './open-whiteboard';
import { WhiteboardList } from './whiteboard-list';

/** Keeps the whiteboards of a meeting up to date. Create it before joining. Methods throw an `ApiError`. */
export class Whiteboards extends WhiteboardList {
  /** Opens a whiteboard for viewing and drawing. */
  open(whiteboard: string): OpenWhiteboard {
    return new OpenWhiteboard(whiteboard, this.meeting);
  }
}
