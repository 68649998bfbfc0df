<script lang="ts">
  // A recording's thumbnail, or an icon for its status.
  import { type Api, type StoredRecording, StoredRecordings } from '@plenary/client';

  import Icon from '../../ui/Icon.svelte';
  import { loadThumbnail } from './thumbnail';
  import { whenSeen } from './when-seen';

  let { api, meeting, recording }: { api: Api; meeting: string; recording: Pick<StoredRecording, 'id' | 'status'> } =
    $props();

  const { id, status } = $derived(recording);
  let url = $state<string | undefined>();
  let wasSeen = $state(false);

  // Each thumbnail can make a node open an archived meeting, so long lists load only what people see.
  $effect(() => {
    url = undefined;
    if (!wasSeen || status !== 'ready') return;
    return loadThumbnail(new StoredRecordings(api, meeting), id, (loaded) => (url = loaded));
  });
</script>

<span class="centred" class:ready={status === 'ready'} {@attach whenSeen(() => (wasSeen = true))}>
  {#if url === undefined}
    <Icon name={status === 'ready' ? 'play' : status === 'failed' ? 'warning' : 'clock'} size={20} />
  {:else}
    <img src={url} alt="" data-testid="thumbnail" />
  {/if}
</span>

<style>
  span {
    flex: none;
    width: 5rem;
    height: 2.8125rem;
    overflow: hidden;
    border-radius: var(--radius-s);
    background: var(--sunken);
    color: var(--quiet);
  }

  .ready {
    color: var(--accent);
  }

  img {
    width: inherit;
    height: inherit;
    object-fit: cover;
  }
</style>
