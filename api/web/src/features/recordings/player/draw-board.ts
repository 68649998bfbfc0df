// Draws a recorded whiteboard with the editor's renderer, so that it looks as it did in the meeting. This file is loaded
// when a whiteboard is first played.
import { exportToCanvas, getNonDeletedElements, restoreElements } from '@excalidraw/excalidraw';
import type { ExcalidrawFrameElement } from '@excalidraw/excalidraw/element/types';
import type { BinaryFiles } from '@excalidraw/excalidraw/types';

import { isDrawable } from '../../whiteboards/editor/drawn';
import { filling, type Board } from './timeline';

type Elements = Parameters<typeof restoreElements>[0];

/** Draws the view of a whiteboard onto a new, transparent canvas. The size is in pixels. */
export function drawBoard(
  { elements, images, view }: Board,
  width: number,
  height: number,
): Promise<HTMLCanvasElement> {
  const area = filling(view, width / height);
  // Excalidraw exports an area only as a frame, and then leaves out the elements that belong to other frames.
  const [frame] = restoreElements([{ type: 'frame', id: 'view', ...area }] as unknown as Elements, null);
  const drawable = elements.filter(isDrawable).map((element) => ({ ...element, frameId: null }));
  const files = [...images.values()].map(({ id, media_type: mimeType, data }) => [
    id,
    { id, mimeType, dataURL: `data:${mimeType};base64,${data}`, created: 0 },
  ]);
  return exportToCanvas({
    elements: getNonDeletedElements(restoreElements(drawable as unknown as Elements, null, { repairBindings: true })),
    appState: { exportBackground: false, viewBackgroundColor: '#ffffff' },
    files: Object.fromEntries(files) as BinaryFiles,
    exportingFrame: frame as ExcalidrawFrameElement,
    getDimensions: () => ({ width, height, scale: width / area.width }),
  });
}
