// The entries of a deck's menu.
import type { WhiteboardInfo } from '@plenary/client';

import type { MenuAction } from '../../ui/menu-item';
import { saveFile } from '../../ui/save-file';
import { whiteboardActions } from '../whiteboards/whiteboard-actions';
import { converted } from '../whiteboards/whiteboard-file';
import { slideTexts } from './texts.svelte';

/** A deck is renamed and deleted like any whiteboard. With a `page`, that page can be saved with its drawings. */
export function deckActions(
  call: Parameters<typeof whiteboardActions>[0],
  deck: WhiteboardInfo,
  page?: number,
): MenuAction[] {
  const common = whiteboardActions(call, deck).filter(({ name }) => name === 'rename' || name === 'delete');
  if (page === undefined) return common;
  const run = async (): Promise<void> => {
    const file = await call.whiteboards.meeting.download(`whiteboards/${deck.id}/export?page=${String(page)}`);
    saveFile(await converted(file, 'png'), `${deck.name} ${String(page)}.png`);
  };
  return [{ name: 'save-png', label: slideTexts.slides.save, icon: 'download', run }, ...common];
}
