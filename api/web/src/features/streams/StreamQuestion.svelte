<script lang="ts">
  // Asks for consent to be in the stream. The user can take part in the meeting without answering, or after declining.
  import { Requests } from '../../rest/requests.svelte';
  import type { Notices } from '../../ui/notices.svelte';
  import type { StreamState } from './streams.svelte';
  import { texts } from './texts';

  let { liveStream, notices }: { liveStream: StreamState; notices: Notices } = $props();

  const words = texts.consent;
  const requests = new Requests();

  async function answer(agrees: boolean): Promise<void> {
    if (await requests.run(liveStream.client.answer(agrees)))
      notices.show({ key: 'stream', title: agrees ? words.agreed : words.declined, text: words.changeLater });
  }
</script>

{#if liveStream.notice?.consent_needed}
  <div class="banner" role="dialog" tabindex="-1" aria-label={words.question} data-testid="stream-question">
    <p>{words.question} <small class="quiet">{words.hint}</small></p>
    <!-- Both answers are equally prominent. -->
    <button type="button" data-testid="stream-agree" onclick={() => void answer(true)}>{words.agree}</button>
    <button type="button" data-testid="stream-decline" onclick={() => void answer(false)}>{words.decline}</button>
    {#if requests.error !== ''}<p role="alert">{requests.error}</p>{/if}
  </div>
{/if}

<style>
  small {
    display: block;
  }

  .banner button {
    background: var(--line);
  }
</style>
