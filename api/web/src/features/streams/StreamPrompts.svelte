<script lang="ts">
  // Asks for consent to be in the stream. The user can take part in the meeting without answering, or after declining.
  // It also tells hosts when a destination fails.
  import { Requests } from '../../rest/requests.svelte';
  import ConsentBanner from '../../ui/ConsentBanner.svelte';
  import type { Notices } from '../../ui/notices.svelte';
  import type { StreamState } from './streams.svelte';
  import { texts } from './texts';

  /** `waits`: another question is open, and this one follows it. */
  let { liveStream, notices, waits }: { liveStream: StreamState; notices: Notices; waits: boolean } = $props();

  const words = texts.consent;
  const requests = new Requests();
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
  <ConsentBanner
    question={words.question}
    hint={words.hint}
    {words}
    error={requests.error}
    name="stream"
    onanswer={answer}
  />
{/if}
