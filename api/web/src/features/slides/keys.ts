// The keys that turn pages. None is a character, so they also work while single-key shortcuts are off.
import { logicalKey } from '../../ui/direction';

/** Clickers send these. For a presenter, who may be far from the computer, they work wherever the focus is. */
export const isClickerKey = ({ key }: KeyboardEvent): boolean => key === 'PageDown' || key === 'PageUp';

/** The elements on which arrows, Home and End have no other meaning. */
const IDLE = 'body, main, button:not([role]), [data-slide-surface]';

/** The page that a key leads to, or undefined if the key is not for the slides. `ready` is the last page there is. */
export function targetOf(event: KeyboardEvent, page: number, ready: number, presents: boolean): number | undefined {
  const { target, altKey, ctrlKey, metaKey, shiftKey } = event;
  if (altKey || ctrlKey || metaKey || shiftKey || event.defaultPrevented) return undefined;
  if (target instanceof Element) {
    if (target.closest('dialog, [role=menu]') !== null) return undefined;
    if (!(presents && isClickerKey(event)) && !target.matches(IDLE)) return undefined;
  }
  const [previous, next] = [Math.max(1, page - 1), Math.min(ready, page + 1)];
  return {
    PageDown: next,
    ArrowRight: next,
    ArrowDown: next,
    PageUp: previous,
    ArrowLeft: previous,
    ArrowUp: previous,
    Home: 1,
    End: ready,
  }[logicalKey(event)];
}
