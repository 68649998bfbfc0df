<script lang="ts">
  // The server's conclusion. It is in English, so other languages first name the cause in their own words.
  import type { QualityHistory } from '@plenary/client';

  import { language } from '../../text';
  import { qualityText } from './en-portal';

  let { cause, conclusion }: Pick<QualityHistory, 'cause' | 'conclusion'> = $props();
</script>

{#if language !== 'en' && cause !== null}{qualityText.causes[cause]}{/if}
<bdi lang="en">{conclusion}</bdi>
