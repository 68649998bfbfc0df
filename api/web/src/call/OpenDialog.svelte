<script lang="ts">
  // Shows the open dialog of a call, once its code is loaded.
  import { onMount, type Component } from 'svelte';
  import { SvelteMap } from 'svelte/reactivity';

  import { text } from '../text';
  import type { Call } from './call.svelte';
  import { DIALOGS, type DialogName } from './dialogs';

  let { call }: { call: Call } = $props();

  /** The time after joining in which the first audio and video have the network to themselves. */
  const PRELOAD_AFTER_MS = 1500;

  const loaded = new SvelteMap<string, Component<Record<string, unknown>>>();
  const name = $derived(call.openDialog);

  async function load(dialog: DialogName): Promise<void> {
    try {
      loaded.set(dialog, (await DIALOGS[dialog].load()).default);
    } catch {
      if (call.openDialog !== dialog) return;
      call.openDialog = undefined;
      call.notices.show({ key: 'dialog', title: text.call.dialogNotLoaded, text: text.app.pageNotLoadedHint });
    }
  }

  $effect(() => {
    if (name !== undefined && !loaded.has(name)) void load(name);
  });

  onMount(() => {
    // Load all dialogs early, because the call outlives the node that served the page.
    const timer = setTimeout(() => (Object.keys(DIALOGS) as DialogName[]).forEach(load), PRELOAD_AFTER_MS);
    return () => {
      clearTimeout(timer);
      call.openDialog = undefined;
    };
  });
</script>

{#each Object.entries(DIALOGS) as [key, { props }] (key)}
  {@const Dialog = key === name ? loaded.get(key) : undefined}
  {#if Dialog}<Dialog {...props(call)} onclose={() => (call.openDialog = undefined)} />{/if}
{/each}
