// The tools of the toolbar.
import { ICONS } from '../../../ui/icons';
import type { Kind } from './lines';

export type Tool = Kind | 'bold' | 'italic' | 'link' | 'undo' | 'redo';
export type ToolStates = Partial<Record<Tool, boolean>>;

const H = 'M4 6v12M12 6v12M4 12h8';
const ROWS = 'M10 6.5h10M10 12h10M10 17.5h10';

/**
 * `key` is pressed with Ctrl, or with ⌘ on a Mac. Ctrl+Shift with a digit belongs to the call. The icons that only the notes
 * use are here, because every page loads `ui/icons.ts`.
 */
export const TOOLS: readonly { tool: Tool; key: string; icon: readonly string[] }[] = [
  { tool: 'paragraph', key: 'Alt-0', icon: ICONS.text },
  { tool: 'heading1', key: 'Alt-1', icon: [H, 'M16.5 12l2.5-2v8'] },
  { tool: 'heading2', key: 'Alt-2', icon: [H, 'M16 12a2.2 2.2 0 1 1 3.9 1.6L16 18h4.7'] },
  { tool: 'heading3', key: 'Alt-3', icon: [H, 'M16 10h4.2l-2.4 3.2a2.4 2.4 0 1 1-1.8 4.1'] },
  { tool: 'bullet', key: 'Alt-8', icon: [ROWS, 'M4.7 6.5h.6M4.7 12h.6M4.7 17.5h.6'] },
  { tool: 'ordered', key: 'Alt-7', icon: [ROWS, 'M4 5.5l1.5-1v5', 'M3.7 15a1.4 1.4 0 1 1 2.4 1.1L3.7 19h3'] },
  { tool: 'bold', key: 'b', icon: ['M7.5 12h6a3.5 3.5 0 0 1 0 7h-6V5h5a3.5 3.5 0 0 1 0 7'] },
  { tool: 'italic', key: 'i', icon: ['M10.5 5h7M6.5 19h7M14 5l-4 14'] },
  { tool: 'link', key: 'k', icon: ICONS.link },
  { tool: 'undo', key: 'z', icon: ICONS.undo },
  { tool: 'redo', key: 'Shift-z', icon: ['M15.5 5l4 4-4 4', 'M19.5 9h-9a5 5 0 0 0 0 10H14'] },
];

export const isHistory = (tool: Tool): boolean => tool === 'undo' || tool === 'redo';
