// Arranges the entries of "More" in a short menu with submenus. Pure.
import { text } from '../../text';
import type { IconName } from '../../ui/icons';
import { inGroup, type MenuItem } from '../../ui/menu-item';

export type Submenu = 'tools' | 'view' | 'help';
export type MoreEntries = Record<Submenu, MenuItem[]> & { settings: MenuItem };

/** People read a longer menu instead of seeing it at a glance. */
export const MAX_ENTRIES = 8;

/** The tools that are in the menu itself as far as there is room, most important first. */
// prettier-ignore
const DIRECT = ['open-chat', 'open-people', 'hand', 'screen', 'open-host', 'open-activities', 'recording', 'slides', 'whiteboards', 'invite', 'open-notes', 'away'];

const ICONS: Record<Submenu, IconName> = { tools: 'tools', view: 'layout-grid', help: 'help' };

/** `room` is the number of entries that the menu may have, and `open` shows a submenu. */
export function arrange(
  { tools, view, settings, help }: MoreEntries,
  room: number,
  open: (submenu: Submenu) => void,
): Record<Submenu | 'more', MenuItem[]> {
  const { groups } = text.controls;
  const leadTo = (submenu: Submenu, items: MenuItem[]): MenuItem[] => {
    if (items.length < 2) return items;
    const badge = items.reduce((sum, item) => sum + (item.badge ?? 0), 0);
    const [icon, label] = [ICONS[submenu], groups[submenu]];
    return [{ name: `more-${submenu}`, icon, label, badge, hasMenu: true, run: () => open(submenu) }];
  };
  const general = [...leadTo('view', view), settings, ...leadTo('help', help)];
  const ranked = DIRECT.flatMap((name) => tools.filter((item) => item.name === name));
  const direct = ranked.slice(0, room - general.length - 1);
  const others = tools.filter((item) => !direct.includes(item));
  const meeting = [...direct, ...leadTo('tools', others)];
  return {
    more: [...inGroup(groups.meeting, meeting), ...inGroup(groups.settings, general)],
    tools: others,
    view,
    help,
  };
}
