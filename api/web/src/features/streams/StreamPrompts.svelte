<script lang="ts">
  // Asks for consent to be in the stream. The user can take part in the meeting without answering, or after declining.
  // It also tells hosts when a destination fails.
  import { Requests } from '../../rest/requests.svelte';
  import type { Notices } from '../../ui/notices.svelte';
  import type { StreamState } from './streams.svelte';
  import { texts } from './texts';

  /** `waits`: another question is open, and this one follows it. */
  let { liveStream, notices, waits }: { liveStream: StreamState; notices: Notices; waits: boolean } = $props();

  const words = texts.consent;
  const requests = new Requests();
  let showsDetails = $state(false);
  const failed = $derived(
    liveStream.current?.targets.flatMap(({ status, server }) => (status === 'failed' ? server : [])).join(', '),
  );

  $effect(() => {
    if (failed) notices.show({ key: 'target', title: texts.dialog.targets.failed, text: failed, stays: true });
    else notices.dismiss('target');
  });

  async function answer(agrees: boolean): Promise<void> {
    if (await requests.run(liveStream.client.answer(agrees)))
      notices.show({ key: 'stream', title: agrees ? words.agreed : words.declined, text: words.changeLater });
  }
</script>

{#if liveStream.asks && !waits}
  <div class="banner" role="dialog" tabindex="-1" aria-label={words.question} data-testid="stream-question">
    <p>
      {words.question}
      <button type="button" class="details" aria-expanded={showsDetails} onclick={() => (showsDetails = !showsDetails)}>
        {words.details}
      </button>
      <small class="quiet" class:folded={!showsDetails}>{words.hint}</small>
    </p>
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

  .banner > button {
    background: var(--line);
  }

  .details {
    display: none;
    /* A large touch target that doesn't make the line taller. */
    min-height: 32px;
    margin-block: -8px;
    padding: 0;
    color: var(--accent);
  }

  /* On a phone, the explanation would cover much of the video. */
  @media (max-width: 560px), (max-height: 480px) {
    .folded {
      display: none;
    }

    .details {
      display: inline-block;
    }
  }
</style>
