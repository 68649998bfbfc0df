// Carries the presenter's view of a whiteboard to the others in the room.
import { Channel, type ChannelMeeting, type Fields } from '../channel';
import { MAX_ZOOM, MIN_ZOOM, type Box, type View } from './framing';

export const VIEW_TOPIC = 'whiteboard-view';
/** Larger coordinates would lose their precision. */
const MAX_COORDINATE = 1e9;

export class ViewChannel extends Channel {
  /** The participant whose views are accepted. */
  presenter: string | undefined;

  /** `onview` gets undefined while the presenter sees the whole drawing. */
  constructor(meeting: ChannelMeeting, whiteboard: string, onview: (view: View | undefined) => void) {
    super(meeting, VIEW_TOPIC, whiteboard, (participant, fields) => {
      if (participant === this.presenter) onview(viewIn(fields));
    });
  }
}

export function viewIn({ box, zoom }: Fields): View | undefined {
  const isCoordinate = (value: unknown): boolean => typeof value === 'number' && Math.abs(value) < MAX_COORDINATE;
  if (!Array.isArray(box) || box.length !== 4 || !box.every(isCoordinate)) return undefined;
  const [left, top, right, bottom] = box as unknown as Box;
  const isValid = left < right && top < bottom && typeof zoom === 'number' && zoom >= MIN_ZOOM && zoom <= MAX_ZOOM;
  return isValid ? { box: [left, top, right, bottom], zoom } : undefined;
}
