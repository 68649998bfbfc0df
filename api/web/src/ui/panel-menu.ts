// Lets the content of a side panel put its less common actions into the menu of the panel's header.
import { getContext, onMount, setContext } from 'svelte';

import type { MenuAction } from './menu-item';

/** Returns the current actions. They show their own errors. */
export type PanelActions = () => readonly MenuAction[];

type Register = (actions: PanelActions) => () => void;

const KEY = Symbol('panel menu');

/** For the panel: `register` adds actions to its menu, and returns a function that removes them. */
export function providePanelMenu(register: Register): void {
  setContext(KEY, register);
}

/** For a component inside a panel: offers these actions for as long as the component is shown. */
export function usePanelMenu(actions: PanelActions): void {
  const register = getContext<Register>(KEY);
  onMount(() => register(actions));
}
