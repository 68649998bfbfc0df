// The tools and colours for annotating shared screens and slides.
import type { IconName } from '../../ui/icons';

/** Excalidraw's tool names. The highlighter is its pen, with a broad and translucent stroke. */
export type Tool = 'freedraw' | 'highlighter' | 'arrow' | 'rectangle' | 'text' | 'eraser';

export interface Pen {
  /** A `Tool`, or another Excalidraw tool selected by its shortcut. */
  tool: string;
  /** A CSS colour. */
  colour: string;
}

export const TOOLS: readonly { tool: Tool; icon: IconName }[] = [
  { tool: 'freedraw', icon: 'edit' },
  { tool: 'highlighter', icon: 'highlighter' },
  { tool: 'arrow', icon: 'arrow' },
  { tool: 'rectangle', icon: 'rectangle' },
  { tool: 'text', icon: 'text' },
  { tool: 'eraser', icon: 'eraser' },
];

/** The pen colours. On any background, at least one of them is legible. */
export const COLOURS = {
  red: '#e03131',
  yellow: '#ffd43b',
  green: '#2f9e44',
  blue: '#1971c2',
  black: '#1e1e1e',
} as const;
