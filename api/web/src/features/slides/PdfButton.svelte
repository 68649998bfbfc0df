<script lang="ts">
  // Offers a deck as a PDF, on the pages around a call.
  import type { Slides, WhiteboardInfo } from '@plenary/client';

  import Icon from '../../ui/Icon.svelte';
  import PdfDialog from './PdfDialog.svelte';
  import { slideTexts } from './texts.svelte';

  let props: { slides: Slides; deck: WhiteboardInfo; hasAll: boolean } = $props();

  let isOpen = $state(false);
</script>

<button type="button" class="button plain small" data-testid="download-pdf" onclick={() => (isOpen = true)}>
  <Icon name="download" size={18} />{slideTexts.slides.pdf.action}
</button>
{#if isOpen}<PdfDialog {...props} onclose={() => (isOpen = false)} />{/if}
