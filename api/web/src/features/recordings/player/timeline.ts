// The timeline of a recorded whiteboard, and the whiteboard's content at a time. Pure.
import type { WhiteboardElement } from '@plenary/client';

/** The area of a whiteboard to display. */
export interface View {
  x: number;
  y: number;
  width: number;
  height: number;
}

export interface TimelineImage {
  id: string;
  media_type: string;
  /** The content in Base64. */
  data: string;
}

export type Line = { at_ms: number } & (
  | { type: 'clear' }
  | { type: 'draw'; element: WhiteboardElement }
  | { type: 'remove'; id: string }
  | ({ type: 'image' } & TimelineImage)
  | ({ type: 'view' } & View)
);

export interface Board {
  /** The elements in stacking order, bottom first. */
  elements: WhiteboardElement[];
  images: ReadonlyMap<string, TimelineImage>;
  view: View;
}

export function parseTimeline(file: string): Line[] {
  return file.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as Line]));
}

/** The number of lines that have taken effect at a time. The picture changes only when this number does. */
export function linesUntil(lines: readonly Line[], at: number): number {
  const next = lines.findIndex(({ at_ms }) => at_ms > at);
  return next < 0 ? lines.length : next;
}

/** The whiteboard after these lines. */
export function boardAfter(lines: readonly Line[]): Board {
  const [elements, images] = [new Map<string, WhiteboardElement>(), new Map<string, TimelineImage>()];
  let view: View = { x: 0, y: 0, width: 1000, height: 600 };
  for (const line of lines) {
    if (line.type === 'clear') elements.clear();
    if (line.type === 'draw') elements.set(line.element.id, line.element);
    if (line.type === 'remove') elements.delete(line.id);
    if (line.type === 'image') images.set(line.id, line);
    if (line.type === 'view') view = line;
  }
  const place = ({ index }: WhiteboardElement): string => (typeof index === 'string' && index !== '' ? index : 'a0');
  const compare = (one: string, other: string): number => Number(one > other) - Number(one < other);
  const stacked = [...elements.values()].sort(
    (one, other) => compare(place(one), place(other)) || compare(one.id, other.id),
  );
  return { elements: stacked, images, view };
}

/** Widens or heightens a view to an aspect ratio. */
export function filling({ x, y, width, height }: View, ratio: number): View {
  const [wider, higher] = [Math.max(width, height * ratio), Math.max(height, width / ratio)];
  return { x: x - (wider - width) / 2, y: y - (higher - height) / 2, width: wider, height: higher };
}
