<script lang="ts">
  import type { QualitySummary } from '@plenary/client';

  import { qualityText } from './en-portal';

  let { rating }: { rating: QualitySummary['rating'] } = $props();
</script>

<span class="badge" class:good={rating === 'good'} class:warn={rating === 'fair'} class:danger={rating === 'poor'}>
  {qualityText.ratings[rating]}
</span>
