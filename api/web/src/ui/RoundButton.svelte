<script lang="ts">
  // A round button with an icon.
  import { text } from '../text';
  import Icon from './Icon.svelte';
  import type { IconName } from './icons';
  import { ariaShortcut, hintFor } from './key-names';
  import Tooltip from './Tooltip.svelte';

  interface Props {
    icon: IconName;
    /** Describes the button's action. */
    label: string;
    testid: string;
    shortcut?: string | undefined;
    tone?: 'plain' | 'flat' | 'accent' | 'danger' | 'glass';
    /** Whether the device that the button controls is off. */
    off?: boolean;
    busy?: boolean;
    /** Why the action is not allowed now. The button can still be pressed, and then shows the reason. */
    denied?: string | undefined;
    /** A number on the button; 0 is not shown. */
    badge?: number;
    hasMenu?: boolean;
    /** Whether the menu or panel of the button is open, if it has one. */
    expanded?: boolean | undefined;
    onclick: () => void;
  }

  let {
    icon,
    label,
    testid,
    shortcut,
    tone = 'plain',
    off = false,
    busy = false,
    denied,
    badge = 0,
    hasMenu = false,
    expanded,
    onclick,
  }: Props = $props();

  let button: HTMLButtonElement | undefined = $state();
  const key = $derived(hintFor(shortcut));
  const tip = $derived(denied ?? (key === undefined ? label : text.controls.withShortcut(label, key)));
</script>

<button
  type="button"
  class={tone}
  class:off
  class:busy
  class:denied={denied !== undefined}
  aria-label={denied !== undefined
    ? text.controls.denied(label, denied)
    : badge === 0
      ? label
      : text.controls.withBadge(label, badge)}
  aria-keyshortcuts={ariaShortcut(shortcut)}
  aria-busy={busy}
  aria-haspopup={hasMenu ? 'menu' : undefined}
  aria-expanded={expanded}
  aria-disabled={denied !== undefined}
  data-testid={testid}
  bind:this={button}
  {onclick}
>
  <Icon name={icon} size={tone === 'danger' ? 30 : 24} />
  {#if badge > 0}<span class="badge" data-count={text.controls.badge(badge)}></span>{/if}
</button>
{#if button && !expanded}<Tooltip anchor={button} label={tip} />{/if}

<style>
  button {
    position: relative;
    display: grid;
    place-items: center;
    flex: none;
    width: var(--button, 52px);
    height: var(--button, 52px);
    padding: 0;
    border: 1px solid transparent;
    border-radius: 50%;
    background: var(--sunken);
    transition:
      background-color 120ms ease,
      color 120ms ease;
  }

  .flat {
    background: none;
  }

  button:hover {
    background: var(--line);
  }

  .glass {
    border-color: rgb(255 255 255 / 34%);
    background: var(--shade);
    color: #fff;
  }

  .glass:hover {
    background: rgb(12 15 20 / 80%);
  }

  .accent,
  .accent:hover {
    background: var(--accent);
    color: var(--on-accent);
  }

  .danger {
    width: var(--leave, 68px);
    border-radius: 26px;
    background: var(--danger);
    color: var(--on-danger);
  }

  .danger:hover {
    background: var(--danger-strong);
  }

  .off {
    background: var(--danger-soft);
    color: var(--danger);
  }

  .off:hover {
    background: var(--danger-soft);
    color: var(--danger-strong);
  }

  .glass.off,
  .glass.off:hover {
    background: var(--danger);
    color: var(--on-danger);
  }

  .busy {
    opacity: 0.65;
  }

  .denied {
    opacity: 0.5;
  }

  .badge {
    position: absolute;
    /* Far enough out that "99+" leaves the icon recognisable. */
    top: -7px;
    inset-inline-end: -4px;
    min-width: 1.75em;
    padding: 0 0.3em;
    border-radius: 1em;
    background: var(--accent);
    color: var(--on-accent);
    /* Cap the size, so that the badge doesn't cover the button when the user enlarges text. */
    font-size: min(0.72rem, 16px);
    font-weight: 700;
    line-height: 1.75;
    text-align: center;
  }

  .badge::after {
    content: attr(data-count);
  }

  .accent .badge {
    background: var(--text);
    color: var(--ground);
  }
</style>
