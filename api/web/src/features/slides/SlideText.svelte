<script lang="ts">
  // The text of a page for screen readers. It announces a turn, once the presenter has stopped on a page.
  import type { SlideInfo } from '@plenary/client';

  import { linesOf } from './page-text';
  import { slideTexts } from './texts.svelte';

  let { slide, pages }: { slide: SlideInfo; pages: number } = $props();

  const ANNOUNCE_AFTER_MS = 500;

  const words = $derived(slideTexts.slides);
  const lines = $derived(linesOf(slide.text));
  const summary = $derived([words.position(slide.page, pages), ...lines.slice(0, 1)].join(': '));
  let announcement = $state('');

  $effect(() => {
    const next = summary;
    const timer = setTimeout(() => (announcement = next), ANNOUNCE_AFTER_MS);
    return () => clearTimeout(timer);
  });
</script>

<div class="visually-hidden" role="group" aria-label={words.text} data-testid="slide-text">
  {#each lines as line, index (index)}<p dir="auto">{line}</p>{:else}<p>{words.noText}</p>{/each}
</div>
<p class="visually-hidden" aria-live="polite" data-testid="slide-announcement">{announcement}</p>
