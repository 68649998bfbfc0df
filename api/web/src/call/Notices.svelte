<script lang="ts">
  // Shows notices over the header, where they cover no faces. The newest notice is on top, and a click runs its
  // action. `start` is the width in pixels that stays uncovered for the recording indicator.
  import { text } from '../text';
  import Icon from '../ui/Icon.svelte';
  import type { Notice, Notices } from '../ui/notices.svelte';

  let {
    notices,
    openPanel = $bindable(),
    start,
  }: { notices: Notices; openPanel: string | undefined; start: number } = $props();

  /** Omits notices that only link to the panel that is already open. */
  const shown = $derived(
    notices.shown.filter(({ panel, run }) => panel === undefined || panel !== openPanel || run !== undefined),
  );
  const covered = $derived(shown.length - 1);

  function open({ key, panel, run }: Notice): void {
    notices.dismiss(key);
    if (panel !== undefined) openPanel = panel;
    run?.();
  }
</script>

<div class="notices" class:beside={start > 0} style:--start="{start}px" role="status" data-region data-testid="notices">
  {#each shown as notice (notice.key)}
    <div class="notice outlined flex-row">
      <button type="button" class="body borderless flex-fill" onclick={() => open(notice)}>
        <span><strong>{notice.title}</strong> {notice.text}</span>
      </button>
      {#if covered > 0}<small class="quiet">{text.controls.moreNotices(covered)}</small>{/if}
      <button
        type="button"
        class="dismiss borderless centred"
        aria-label={text.controls.dismissNotice}
        onclick={() => notices.dismiss(notice.key)}
      >
        <Icon name="close" size={16} />
      </button>
    </div>
  {/each}
</div>

<style>
  .notices {
    position: absolute;
    z-index: 15;
    top: 10px;
    inset-inline: 0;
    width: min(26rem, calc(100% - 1rem));
    margin: 0 auto;
  }

  /* On phones, a notice briefly covers the whole header, because there is no room for both. */
  @media (min-width: 30.01rem) {
    .beside {
      inset-inline-end: 0.5rem;
      /* Centred, unless that would cover the recording indicator. */
      inset-inline-start: max((100% - 26rem) / 2, var(--start) + 2.2rem);
      width: auto;
      max-width: 26rem;
      margin: 0;
    }
  }

  /* The header is less tall on small screens. */
  @media (max-width: 560px), (max-height: 480px) {
    .notices {
      top: 2px;
    }
  }

  .notice {
    min-height: 44px;
    box-shadow: var(--lift);
  }

  .notice:not(:last-child) {
    display: none;
  }

  button {
    text-align: start;
  }

  .body {
    display: grid;
    align-content: center;
    min-height: 42px;
    padding-block: 0.4rem;
    padding-inline: 0.9rem 0;
    font-size: 0.86rem;
    line-height: 1.3;
  }

  span {
    display: -webkit-box;
    overflow: hidden;
    overflow-wrap: anywhere;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 3;
    line-clamp: 3;
  }

  small {
    flex: none;
    padding-inline-start: 0.6rem;
  }

  .dismiss {
    flex: none;
    width: 44px;
    height: 44px;
    padding: 0;
  }
</style>
