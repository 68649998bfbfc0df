/** The position and size of an element, in pixels. */
export interface Rect {
  left: number;
  top: number;
  width: number;
  height: number;
}
