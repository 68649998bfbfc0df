// The entries of a deck's menu.
import type { WhiteboardInfo } from '@plenary/client';

import type { MenuAction } from '../../ui/menu-item';
import { saveFile } from '../../ui/save-file';
import { mayPresent } from '../whiteboards/decks';
import { whiteboardActions } from '../whiteboards/whiteboard-actions';
import { converted } from '../whiteboards/whiteboard-file';
import { slideTexts } from './texts.svelte';

type Call = Parameters<typeof whiteboardActions>[0];

export const mayHandOut = ({ permissions, roster }: Call, deck: WhiteboardInfo): boolean =>
  mayPresent(deck, permissions, roster.selfId) &&
  (permissions.denial('chat') ?? permissions.denial('share_files')) === undefined;

/** A deck is renamed and deleted like any whiteboard. With a `page`, that page can be saved with its drawings. */
export function deckActions(call: Call, deck: WhiteboardInfo, onpdf: () => void, page?: number): MenuAction[] {
  const words = slideTexts.slides;
  const pdf: MenuAction = {
    name: 'pdf',
    label: mayHandOut(call, deck) ? words.pdf.actionOfHosts : words.pdf.action,
    icon: 'file',
    run: () => {
      call.whiteboards.exported = deck;
      onpdf();
    },
  };
  const common = [
    ...(deck.slides?.ready === 0 ? [] : [pdf]),
    ...whiteboardActions(call, deck).filter(({ name }) => name === 'rename' || name === 'delete'),
  ];
  if (page === undefined) return common;
  const run = async (): Promise<void> => {
    const file = await call.whiteboards.meeting.download(`whiteboards/${deck.id}/export?page=${String(page)}`);
    saveFile(await converted(file, 'png'), `${deck.name} ${String(page)}.png`);
  };
  return [{ name: 'save-png', label: words.save, icon: 'download', run }, ...common];
}
