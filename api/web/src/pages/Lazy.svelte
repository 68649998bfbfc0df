<script lang="ts" generics="Props extends Record<string, unknown>">
  // A page whose code is loaded on demand.
  import type { Component } from 'svelte';

  import NotLoaded from './NotLoaded.svelte';

  let { page, props }: { page: Promise<{ default: Component<Props> }>; props: NoInfer<Props> } = $props();
</script>

{#await page then { default: Page }}
  <Page {...props} />
{:catch}
  <NotLoaded />
{/await}
