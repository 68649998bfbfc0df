// `excalidraw.plugin.ts` imports this into Excalidraw's code, which the type check doesn't see.
import { whiteboardsText } from '../en';

export const editorMenuLabel: string = whiteboardsText.editorMenu;
