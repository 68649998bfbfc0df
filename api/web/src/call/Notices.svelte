<script lang="ts">
  // Shows the newest of the brief notices, and announces them all. A click runs its action.
  import { text } from '../text';
  import { announce } from '../ui/announce';
  import Icon from '../ui/Icon.svelte';
  import type { Notice, Notices } from '../ui/notices.svelte';

  let { notices, openPanel = $bindable() }: { notices: Notices; openPanel: string | undefined } = $props();

  /** Omits notices that only link to the panel that is already open. */
  const shown = $derived(
    notices.shown.filter(({ panel, run }) => panel === undefined || panel !== openPanel || run !== undefined),
  );
  const covered = $derived(shown.length - 1);

  const announced = new WeakSet<Notice>();
  $effect(() => {
    for (const notice of shown.filter((one) => !announced.has(one))) {
      announced.add(notice);
      const isSentence = notice.text === '' || /\p{Sentence_Terminal}$/u.test(notice.title);
      announce(`${notice.title}${isSentence ? '' : ':'} ${notice.text}`.trim());
    }
  });

  function open({ key, panel, run }: Notice): void {
    notices.dismiss(key);
    if (panel !== undefined) openPanel = panel;
    run?.();
  }
</script>

<div data-region data-testid="notices">
  {#each shown as notice (notice.key)}
    <div class="banner">
      <button type="button" class="body" onclick={() => open(notice)}>
        <span><strong>{notice.title}</strong> {notice.text}</span>
      </button>
      {#if covered > 0}<small class="quiet">{text.controls.moreNotices(covered)}</small>{/if}
      <button
        type="button"
        class="dismiss centred"
        aria-label={text.controls.dismissNotice}
        onclick={() => notices.dismiss(notice.key)}
      >
        <Icon name="close" size={16} />
      </button>
    </div>
  {/each}
</div>

<style>
  .banner {
    flex-wrap: nowrap;
    gap: 0;
    padding-inline-start: 0.25rem;
  }

  .banner:not(:last-child) {
    display: none;
  }

  .body {
    flex: 1;
    min-width: 0;
    padding: 0.2rem 0.75rem;
    font-weight: inherit;
  }

  span {
    display: -webkit-box;
    overflow: hidden;
    overflow-wrap: anywhere;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: var(--lines, 3);
    line-clamp: var(--lines, 3);
  }

  small {
    flex: none;
  }

  .dismiss {
    flex: none;
    width: 44px;
    padding: 0;
  }
</style>
