<script lang="ts">
  // Shows the open dialog of a call, once its code is loaded.
  import { onMount } from 'svelte';

  import { text } from '../text';
  import type { Call } from './call.svelte';
  import { DIALOGS, type DialogName } from './dialogs';

  let { call }: { call: Call } = $props();

  const name = $derived(call.openDialog);
  /** The open dialog, while its code is missing. */
  const pending = $derived(name !== undefined && DIALOGS[name].code.module === undefined ? name : undefined);
  const close = (): void => void (call.openDialog = undefined);

  async function load(dialog: DialogName): Promise<void> {
    if ((await DIALOGS[dialog].code.load()) || call.openDialog !== dialog) return;
    close();
    call.notices.show({ key: 'dialog', title: text.call.dialogNotLoaded, text: text.app.pageNotLoadedHint });
  }

  function cancel(event: KeyboardEvent): void {
    if (pending === undefined || event.key !== 'Escape') return;
    // Otherwise, the key would also close the panel.
    event.preventDefault();
    close();
  }

  $effect(() => {
    if (pending !== undefined) void load(pending);
  });

  onMount(() => close);
</script>

<svelte:window onkeydowncapture={cancel} />

{#each Object.entries(DIALOGS) as [key, { code, props }] (key)}
  {@const Dialog = key === name ? code.module?.default : undefined}
  {#if Dialog}<Dialog {...props(call)} onclose={close} />{/if}
{/each}
{#if pending !== undefined}<p class="outlined" aria-busy="true">{text.controls.loading}</p>{/if}

<style>
  p {
    position: absolute;
    z-index: 15;
    top: 45%;
    align-self: center;
    padding: 1rem;
  }
</style>
