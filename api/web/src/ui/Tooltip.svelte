<script lang="ts">
  // Shows a control's name while the mouse rests on the control or the keyboard has focused it. Escape hides it, and the
  // mouse can move onto it (WCAG 1.4.13). Screen readers get the name from the control itself.
  import { beside } from './menu-position';

  let { anchor, label }: { anchor: HTMLElement; label: string } = $props();

  /** The delay before the tooltip follows the mouse, which is long enough to cross the gap between the two. */
  const DELAY_MS = 250;

  let cause = $state<'mouse' | 'focus' | undefined>();
  let timer: ReturnType<typeof setTimeout> | undefined;

  function show(next: typeof cause, delay = 0): void {
    clearTimeout(timer);
    // Even without a delay, wait for a task: Svelte forbids changes while it removes a focused element.
    timer = setTimeout(() => (cause = next), delay);
  }

  $effect(() => {
    const stop = new AbortController();
    const options = { signal: stop.signal };
    anchor.addEventListener(
      'pointerenter',
      (event) => event.pointerType === 'mouse' && show('mouse', DELAY_MS),
      options,
    );
    anchor.addEventListener('pointerleave', () => show(undefined, DELAY_MS), options);
    anchor.addEventListener('focus', () => anchor.matches(':focus-visible') && show('focus'), options);
    for (const type of ['blur', 'pointerdown']) anchor.addEventListener(type, () => show(undefined), options);
    addEventListener('keydown', ({ key }) => key === 'Escape' && show(undefined), { ...options, capture: true });
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  });
</script>

{#if cause !== undefined}
  <span
    class={cause}
    aria-hidden="true"
    data-testid="tooltip"
    data-label={label}
    onpointerenter={() => show('mouse')}
    onpointerleave={() => show(undefined)}
    {@attach (element) => beside(element, anchor)}
  ></span>
{/if}

<style>
  span {
    position: fixed;
    z-index: 30;
    width: max-content;
    max-width: min(18rem, 100vw - 16px);
    padding: 0.3rem 0.6rem;
    border: 1px solid transparent;
    border-radius: 8px;
    background: var(--text);
    color: var(--ground);
    font-size: 0.8rem;
    font-weight: 550;
    line-height: 1.35;
  }

  span::after {
    content: attr(data-label);
  }

  .focus {
    pointer-events: none;
  }
</style>
