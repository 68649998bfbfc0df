<script lang="ts" module>
  import { OnDemand, withTexts } from './on-demand.svelte';

  const code = new OnDemand(() => import('../features/notes/parts').then(withTexts));
</script>

<script lang="ts">
  // Loads the shared notes for their panel or, with `rect`, for their tile.
  import { untrack } from 'svelte';

  import { notesText } from '../features/notes/en';
  import TileFrame from '../features/whiteboards/TileFrame.svelte';
  import { text } from '../text';
  import type { Rect } from '../ui/rect';
  import type { Call } from './call.svelte';

  let { call, rect }: { call: Call; rect?: Rect } = $props();

  const { notes, roster, permissions, notices } = $derived(call);

  // After a failure, a reconnect tries again.
  $effect(() => {
    if (call.phase === 'live' && code.module === undefined) untrack(() => void code.load());
  });
</script>

{#snippet view(name: 'NotesPanel' | 'NotesTile')}
  {#if code.module}
    {@const View = code.module[name]}
    <View {notes} {roster} {permissions} {notices} />
  {:else if code.hasFailed}
    <p role="alert">{text.controls.panelNotLoaded}</p>
  {:else}
    <p aria-busy="true">{text.controls.loading}</p>
  {/if}
{/snippet}

{#if rect}
  <TileFrame label={notesText.title} {rect} testid="notes-tile">{@render view('NotesTile')}</TileFrame>
{:else}
  {@render view('NotesPanel')}
{/if}

<style>
  p {
    padding: 1rem;
  }
</style>
