// What the chords of a panel and of real-time text do. Their users may not see the page, so a chord closes only what has
// the focus, and otherwise takes the focus there.
import { focusPlace } from '../../ui/keep-focus';
import type { Call } from '../call.svelte';
import { toggleRealTimeText } from './actions';

export function reachPanel(call: Call, name: string): void {
  const panel = call.openPanel === name ? document.querySelector('aside') : null;
  const field = panel?.querySelector<HTMLElement>('[data-main-field]');
  const hasFocus = (field ?? panel)?.contains(document.activeElement);
  closeDialog();
  if (panel === null || hasFocus) call.togglePanel(name);
  else focusPlace(field ?? panel.querySelector('h2') ?? panel);
}

export function reachRealTimeText(call: Call): void {
  const hasFocus = document.activeElement?.matches('input[data-live-field]');
  closeDialog();
  if (!call.isRealTimeTextOpen || hasFocus) toggleRealTimeText(call);
  else call.focusesRealTimeText = true;
}

/** Nothing behind a dialog can get the focus. */
function closeDialog(): void {
  document.querySelector<HTMLDialogElement>('dialog[open]')?.close();
}
