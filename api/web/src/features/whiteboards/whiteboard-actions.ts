// The entries of a whiteboard's menu.
import type { WhiteboardInfo } from '@plenary/client';

import { callErrorMessage } from '../../rest/errors';
import type { MenuAction } from '../../ui/menu-item';
import type { Notices } from '../../ui/notices.svelte';
import { saveFile } from '../../ui/save-file';
import type { Permissions } from '../moderation/permissions.svelte';
import type { Roster } from '../participants/roster.svelte';
import { whiteboardsText } from './en';
import { converted } from './whiteboard-file';
import type { WhiteboardState } from './whiteboards.svelte';

/** Begins to draw on the shared screen of a participant. */
export function drawOnScreen(whiteboards: WhiteboardState, participant: string, notices: Notices): void {
  whiteboards
    .annotate(participant)
    .catch((cause: unknown) =>
      notices.show({ key: 'action', title: whiteboardsText.annotations.start, text: callErrorMessage(cause) }),
    );
}

export function whiteboardActions(
  { whiteboards, roster, permissions }: { whiteboards: WhiteboardState; roster: Roster; permissions: Permissions },
  { id, name, created_by: creator, created_at: createdAt }: WhiteboardInfo,
): MenuAction[] {
  const { client, shown } = whiteboards;
  const words = whiteboardsText.actions;
  const isShown = shown?.id === id;
  const show: MenuAction = {
    name: 'show',
    label: isShown ? words.hide : words.show,
    icon: 'people',
    run: () => client.show(id, !isShown),
  };
  const rename: MenuAction = {
    name: 'rename',
    label: words.rename,
    icon: 'edit',
    question: words.newName,
    value: name,
    run: (value) => client.rename(id, value),
  };
  const remove: MenuAction = {
    name: 'delete',
    label: words.delete,
    icon: 'delete',
    isSevere: true,
    question: words.deleteQuestion(name),
    hint: words.deleteHint,
    run: () => client.delete(id),
  };
  const save = async (extension: 'png' | 'svg' | 'excalidraw'): Promise<void> => {
    const file = await client.export(id);
    saveFile(extension === 'excalidraw' ? file : await converted(file, extension), `${name}.${extension}`);
  };
  const isOurs = permissions.moderates(createdAt) || (creator !== undefined && creator === roster.selfId);
  return [
    ...(permissions.denial('draw') === undefined ? [show] : []),
    ...(isOurs ? [rename] : []),
    { name: 'save-png', label: words.savePng, icon: 'download', run: () => save('png') },
    { name: 'save-svg', label: words.saveSvg, icon: 'download', run: () => save('svg') },
    { name: 'save-file', label: words.saveFile, icon: 'download', run: () => save('excalidraw') },
    ...(isOurs ? [remove] : []),
  ];
}
