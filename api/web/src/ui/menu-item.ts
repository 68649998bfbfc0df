// An entry of a menu.
import type { IconName } from './icons';

export interface MenuItem {
  name: string;
  /** By default, the test id is the name. */
  testid?: string | undefined;
  label: string;
  icon: IconName;
  /** A second line, which explains the action. */
  details?: string;
  /** The translated name of the item's group. Neighbours with the same name form one group. */
  group?: string;
  shortcut?: string;
  /** A number beside the label; 0 is not shown. */
  badge?: number;
  /** For a radio item: whether it is selected. */
  checked?: boolean;
  /** For a checkbox item: whether it is on. */
  isChecked?: boolean;
  /** The item opens another menu. */
  hasMenu?: boolean;
  /** A destructive action, such as removing a participant. */
  isSevere?: boolean;
  /** Why the action is not allowed now. The item can still be chosen, and then shows the reason. */
  denied?: string | undefined;
  /** A prompt shown before the action runs. */
  question?: string;
  /** An explanation below the prompt. */
  hint?: string;
  /** If set, the prompt has a text field with this initial value. */
  value?: string;
  /** If set, the prompt has a checkbox with this label, which starts unticked. */
  option?: string | undefined;
  /** Called with the entered text, if any, and whether the checkbox is ticked. */
  run: (value: string, hasOption?: boolean) => unknown;
}

/** A menu item that can fail; `ActionMenu` then shows a notice. */
export interface MenuAction extends MenuItem {
  run: (value: string, hasOption?: boolean) => Promise<void> | void;
}

/** Splits the items wherever the group changes. */
export function groupsOf(items: readonly MenuItem[]): { name: string | undefined; items: MenuItem[] }[] {
  const groups: ReturnType<typeof groupsOf> = [];
  for (const item of items) {
    const last = groups.at(-1);
    if (last !== undefined && last.name === item.group) last.items.push(item);
    else groups.push({ name: item.group, items: [item] });
  }
  return groups;
}

/** Puts items into the group with this name. */
export function inGroup<Item extends MenuItem>(group: string, items: readonly Item[]): Item[] {
  return items.map((item) => ({ ...item, group }));
}
