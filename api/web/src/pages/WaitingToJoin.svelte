<script lang="ts">
  // What a join waits for: a busy server, a host, or the start of the meeting. It takes the place of the preview's form.
  import type { MeetingPreview } from '@plenary/client';

  import type { Call } from '../call/call.svelte';
  import MeetingFacts from '../features/meetings/MeetingFacts.svelte';
  import { text } from '../text';
  import { announce } from '../ui/announce';

  let { call, preview }: { call: Call; preview: MeetingPreview | undefined } = $props();

  let heading: HTMLElement | undefined = $state();

  // Focus the heading, because the field and the button are hidden.
  $effect(() => heading?.focus());

  // A live region that appears together with its text is not spoken.
  const note = $derived(call.waiting?.message && `${call.waiting.message.name}: ${call.waiting.message.text}`);
  $effect(() => announce(note ?? ''));
  $effect(() => announce(call.waitsAgain && call.waitingFor === 'host' ? text.connection.inWaitingRoom : ''));
</script>

{#if call.queue}
  <div role="status" data-testid="queued">
    <h1 bind:this={heading} tabindex="-1">{text.queue.busy}</h1>
    <p class="quiet">{text.queue.joinsSoon}</p>
    <!-- The number changes too often to be announced. -->
    {#if call.queue.ahead}<p class="quiet" aria-live="off">{text.queue.ahead(call.queue.ahead)}</p>{/if}
  </div>
{:else}
  <div role="status" data-testid="waiting">
    <h1 bind:this={heading} tabindex="-1">
      {call.waitingFor === 'host'
        ? text.prejoin.waitingForHost(call.waiting?.hosts ?? [])
        : text.prejoin.waitingForStart}
    </h1>
    {#if call.waitsAgain && call.waitingFor === 'host'}<p class="quiet">{text.connection.inWaitingRoom}</p>{/if}
  </div>
{/if}
{#if preview}
  <div>
    {#if preview.name !== undefined}<p class="name">{preview.name}</p>{/if}
    <MeetingFacts {preview} />
  </div>
{/if}
{#if call.waiting?.message}
  <figure class="outlined" data-testid="waiting-message">
    <blockquote>{call.waiting.message.text}</blockquote>
    <figcaption class="panel-hint">{call.waiting.message.name}</figcaption>
  </figure>
{/if}
<button type="button" class="button plain" data-testid="stop-waiting" onclick={() => call.cancelJoin()}>
  {text.prejoin.cancel}
</button>

<style>
  h1 {
    outline: none;
    overflow-wrap: anywhere;
  }

  .quiet {
    margin-top: 0.5rem;
  }

  .name {
    font-weight: 600;
    overflow-wrap: anywhere;
  }

  figure {
    margin: 0;
    padding: 0.8rem 1rem;
    overflow-wrap: anywhere;
  }

  blockquote {
    margin: 0;
    white-space: pre-line;
  }

  figcaption {
    margin-top: 0.3rem;
  }
</style>
