// Turns pinches, drags, double taps, the wheel and keys into changes of a screen's or slide's zoom.
import { isControl } from './stage-touches';
import type { Move, Point } from './zoom';

interface Handlers {
  onmove: (move: Move) => void;
  /** A double tap or a double click. */
  ontoggle: (at: Point) => void;
  /** Whether the wheel moves the picture, and zooms only with Ctrl. If set, the wheel also works while drawing. */
  scrolls?: () => boolean;
}

/** The longest time and distance between the two taps of a double tap. A longer movement is no tap. */
const TAP_MS = 350;
const TAP_PX = 24;
/** The wheel movement that doubles the scale. A pinch on a touchpad arrives as a small wheel movement with Ctrl. */
const WHEEL_PX = 300;
const TOUCHPAD_PX = 80;
/** The factor of a button or a key. */
export const ZOOM_STEP = 1.5;
/** How far an arrow key pans, in pixels. */
const PAN_PX = 60;

const distance = (a: Point, b: Point): number => Math.hypot(a.x - b.x, a.y - b.y);
const middle = (a: Point, b: Point): Point => ({ x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 });

/** Listens until the returned function is called. */
export function followZoom(surface: HTMLElement, { onmove, ontoggle, scrolls }: Handlers): () => void {
  const stop = new AbortController();
  const on = <Type extends keyof HTMLElementEventMap>(
    type: Type,
    listener: (event: HTMLElementEventMap[Type]) => void,
    capture = false,
  ): void => surface.addEventListener(type, listener, { signal: stop.signal, passive: false, capture });
  const pointOf = ({ clientX, clientY }: MouseEvent): Point => {
    const { left, top } = surface.getBoundingClientRect();
    return { x: clientX - left, y: clientY - top };
  };
  const pointers = new Map<number, Point>();
  /** Where the only pointer went down, while it can still be a tap. */
  let pressed: Point | undefined;
  let lastTap: (Point & { time: number }) | undefined;

  on('pointerdown', (event) => {
    if (event.button !== 0 || isControl(event)) return;
    surface.setPointerCapture(event.pointerId);
    pointers.set(event.pointerId, pointOf(event));
    pressed = pointers.size === 1 ? pointOf(event) : undefined;
  });
  on('pointermove', (event) => {
    const [from, to] = [pointers.get(event.pointerId), pointOf(event)];
    if (from === undefined) return;
    const [, other] = [...pointers].find(([id]) => id !== event.pointerId) ?? [];
    pointers.set(event.pointerId, to);
    if (other === undefined) return onmove({ from, to, factor: 1 });
    const factor = Math.max(1, distance(to, other)) / Math.max(1, distance(from, other));
    onmove({ from: middle(from, other), to: middle(to, other), factor });
  });
  on('pointerup', (event) => {
    const at = pointOf(event);
    if (!pointers.delete(event.pointerId) || pressed === undefined || distance(pressed, at) > TAP_PX) return;
    const isDouble = lastTap !== undefined && event.timeStamp - lastTap.time < TAP_MS && distance(lastTap, at) < TAP_PX;
    lastTap = isDouble ? undefined : { ...at, time: event.timeStamp };
    if (isDouble) ontoggle(at);
  });
  on('pointercancel', ({ pointerId }) => pointers.delete(pointerId));
  // On other tiles, a double click pins the tile.
  on('dblclick', (event) => isControl(event) || event.stopPropagation());
  const onwheel = (event: WheelEvent): void => {
    if (scrolls === undefined && isControl(event)) return;
    event.preventDefault();
    event.stopPropagation();
    const at = pointOf(event);
    if (!event.ctrlKey && scrolls?.() === true)
      return onmove({ from: at, to: { x: at.x, y: at.y - event.deltaY }, factor: 1 });
    // A notch of a mouse wheel with Ctrl would otherwise jump too far.
    const doublings = Math.max(-0.5, Math.min(0.5, -event.deltaY / (event.ctrlKey ? TOUCHPAD_PX : WHEEL_PX)));
    onmove({ from: at, to: at, factor: 2 ** doublings });
  };
  on('wheel', onwheel, true);
  return () => stop.abort();
}

/** The move of a key: plus, minus and 0 zoom, and the arrows pan. */
export function moveOfKey({ key, ctrlKey, metaKey, altKey }: KeyboardEvent, centre: Point): Move | undefined {
  if (ctrlKey || metaKey || altKey) return undefined;
  const factor = { '+': ZOOM_STEP, '=': ZOOM_STEP, '-': 1 / ZOOM_STEP, '0': 0 }[key];
  if (factor !== undefined) return { from: centre, to: centre, factor };
  const [x, y] = { ArrowLeft: [1, 0], ArrowRight: [-1, 0], ArrowUp: [0, 1], ArrowDown: [0, -1] }[key] ?? [];
  if (x === undefined || y === undefined) return undefined;
  return { from: centre, to: { x: centre.x + x * PAN_PX, y: centre.y + y * PAN_PX }, factor: 1 };
}
