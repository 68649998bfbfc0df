<script lang="ts">
  // The open panel: a column beside the call, or a bottom sheet on phones in portrait mode. Both close by dragging.
  import { untrack, type Snippet } from 'svelte';

  import { text } from '../../text';
  import { isComposing } from '../../ui/composing';
  import IconButton from '../../ui/IconButton.svelte';
  import { keepFocus } from '../../ui/keep-focus';
  import { providePanelMenu, type PanelActions } from '../../ui/panel-menu';
  import { closeOnBack } from './back';
  import { otherPanels, type Panel } from './panels';
  import { FULL, HALF, settle, SHEET } from './sheet';

  /** `isTyping`: a phone's on-screen keyboard is open, which leaves little room. */
  let {
    panel,
    isTyping,
    onclose,
    children,
  }: { panel: Panel; isTyping: boolean; onclose: () => void; children: Snippet } = $props();

  const parts = $derived(otherPanels.module);

  /** The minimum drag distance; shorter movements count as clicks. */
  const MIN_DRAG_PX = 6;
  /** The horizontal drag distance that closes a column. */
  const CLOSING_PX = 80;

  let aside: HTMLElement | undefined = $state();
  let heading: HTMLHeadingElement | undefined = $state();
  let height = $derived(panel.isTall ? FULL : HALF);
  /** While the user types, the column layout hides the panel's header to leave room for the input. */
  const hasHeader = $derived(!isTyping || SHEET.current);
  /** How far the column has been dragged sideways. */
  let shift = $state(0);
  let drag: { x: number; y: number; height: number } | undefined = $state();

  /** The element outside the panel that had the focus when the panel was opened. */
  let opener: HTMLElement | undefined;
  let actions = $state.raw<PanelActions | undefined>();

  providePanelMenu((offered) => {
    actions = offered;
    return () => {
      if (untrack(() => actions) === offered) actions = undefined;
    };
  });

  const hasFocus = (): boolean =>
    document.activeElement === document.body || aside?.contains(document.activeElement) === true;

  $effect(() => {
    void panel.name;
    untrack(() => {
      const from = document.activeElement;
      // Never a field that others read, which would get the rest of what the user is typing in the panel.
      if (!hasFocus() && from instanceof HTMLElement) opener = from.closest('[data-live-field]') ? undefined : from;
      // Focus the heading for screen readers. A panel with a text field then moves the focus to that field.
      heading?.focus();
    });
  });

  $effect(() => () => {
    if (hasFocus()) opener?.focus();
    // The opener may be gone, like a notice that was clicked.
    if (hasFocus()) document.querySelector('main')?.focus({ preventScroll: true });
  });

  $effect(() => (SHEET.current ? closeOnBack(() => onclose()) : undefined));

  function onkeydown(event: KeyboardEvent): void {
    // If a dialog is open, Escape closes the dialog and not the panel.
    if (
      event.key !== 'Escape' ||
      event.defaultPrevented ||
      isComposing(event) ||
      document.querySelector('dialog[open]') !== null
    )
      return;
    event.preventDefault();
    onclose();
  }

  function startDrag(event: PointerEvent): void {
    if (event.pointerType !== 'mouse' || SHEET.current) drag = { x: event.clientX, y: event.clientY, height };
  }

  function moveDrag(event: PointerEvent & { currentTarget: HTMLElement }): void {
    if (drag === undefined || Math.hypot(event.clientX - drag.x, event.clientY - drag.y) < MIN_DRAG_PX) return;
    // Capture the pointer only once the drag starts, or clicks on the buttons would be lost.
    event.currentTarget.setPointerCapture(event.pointerId);
    const available = aside?.parentElement?.clientHeight ?? innerHeight;
    if (SHEET.current) height = Math.min(FULL, drag.height + (drag.y - event.clientY) / available);
    else if (event.currentTarget.matches('[dir=rtl] *')) shift = Math.min(0, event.clientX - drag.x);
    else shift = Math.max(0, event.clientX - drag.x);
  }

  function endDrag(): void {
    if (drag === undefined) return;
    drag = undefined;
    const next = SHEET.current ? settle(height) : Math.abs(shift) > CLOSING_PX ? 'closed' : height;
    shift = 0;
    if (next === 'closed') onclose();
    else height = next;
  }
</script>

<svelte:window {onkeydown} />

<aside
  class="outlined flex-column themed"
  aria-label={panel.title}
  data-testid="panel-{panel.name}"
  class:sheet={SHEET.current}
  class:dragged={drag !== undefined}
  style:flex-basis={SHEET.current ? `${(isTyping ? FULL : height) * 100}%` : undefined}
  style:transform={shift === 0 ? undefined : `translateX(${shift}px)`}
  bind:this={aside}
  {@attach keepFocus}
>
  {#if hasHeader}
    <!-- Dragging needs no key handler: keyboard users have the header's buttons. -->
    <!-- svelte-ignore a11y_no_static_element_interactions -->
    <header onpointerdown={startDrag} onpointermove={moveDrag} onpointerup={endDrag} onpointercancel={endDrag}>
      {#if SHEET.current}
        <button
          type="button"
          class="handle borderless"
          aria-label={height > HALF ? text.controls.shrinkPanel : text.controls.enlargePanel}
          data-testid="resize-panel"
          onclick={() => (height = height > HALF ? HALF : FULL)}
        ></button>
      {/if}
      <h2 class="flex-fill" tabindex="-1" bind:this={heading}>{panel.title}</h2>
      {#if parts}<parts.ActionMenu
          label={text.controls.panelOptions(panel.title)}
          actions={actions?.() ?? []}
          testids={{ button: 'panel-menu', menu: 'panel-actions' }}
        />{/if}
      <IconButton
        icon="close"
        label={text.controls.closePanel}
        look="hover-fill large"
        testid="close-panel"
        onclick={onclose}
      />
    </header>
    {#if parts}<parts.EncryptionNote about={panel.name} />{/if}
  {/if}
  <div class="content">
    {@render children()}
  </div>
</aside>

<style>
  aside {
    flex: none;
    width: clamp(min(18rem, 50vw), 36vw, 23rem);
    min-height: 0;
    margin-inline-end: clamp(0.6rem, 1.4vw, 1.2rem);
    overflow: hidden;
  }

  header {
    position: relative;
    display: flex;
    align-items: center;
    padding-block: 0.4rem;
    padding-inline: 1rem 0.4rem;
    border-bottom: 1px solid var(--line);
    touch-action: none;
  }

  aside:focus-visible,
  .content:focus-visible {
    outline: none;
  }

  h2 {
    font-size: 1rem;
    outline: none;
  }

  button {
    padding: 0;
  }

  .content {
    /* Contains the texts for screen readers, which would otherwise make the page scroll. */
    position: relative;
    flex: 1;
    min-height: 0;
    overflow: auto;
    overscroll-behavior: contain;
  }

  .sheet {
    /* Let the sheet shrink, so that prompts above it stay visible. */
    flex-shrink: 1;
    width: auto;
    margin: 0.3rem 0 0;
    border-width: 1px 0 0;
    border-radius: var(--radius-l) var(--radius-l) 0 0;
    box-shadow: var(--lift);
    transition: flex-basis 160ms ease;
  }

  .sheet header {
    padding-top: 0.9rem;
  }

  .dragged {
    transition: none;
    user-select: none;
  }

  .handle {
    position: absolute;
    top: 0;
    inset-inline-start: calc(50% - 40px);
    width: 80px;
    height: 24px;
    cursor: grab;
  }

  .handle::after {
    display: block;
    width: 40px;
    height: 4px;
    margin: 0 auto;
    border-radius: 2px;
    background: var(--quiet);
    content: '';
  }
</style>
