<script lang="ts">
  // Asks for consent to be recorded. The user can take part in the meeting without answering, or after declining.
  import { Requests } from '../../rest/requests.svelte';
  import ConsentBanner from '../../ui/ConsentBanner.svelte';
  import type { Notices } from '../../ui/notices.svelte';
  import { recordingText as words } from './en';
  import type { RecordingState } from './recordings.svelte';

  let {
    recordings,
    notices,
    hasLiveCaptions,
  }: { recordings: RecordingState; notices: Notices; hasLiveCaptions: boolean } = $props();

  const requests = new Requests();
  const question = $derived(
    recordings.isAskedAgain
      ? words.question.again
      : recordings.current !== undefined
        ? words.question.recording
        : hasLiveCaptions
          ? words.question.captions
          : words.question.later,
  );

  $effect(() => (recordings.asks ? recordings.readNotice() : undefined));

  async function answer(agrees: boolean): Promise<void> {
    if (await requests.run(recordings.answer(agrees, recordings.processing)))
      notices.show({
        key: 'recording',
        title: words.you[agrees ? 'agreed' : 'declined'],
        text: words.changeLater,
      });
  }
</script>

<div role="status">
  {#if recordings.asks}
    <ConsentBanner
      {question}
      note={recordings.processing && words.processing[recordings.processing]}
      hint={words.sharing}
      words={words.question}
      icon="record"
      error={requests.error}
      name="consent"
      hintTestid="sharing-notice"
      onanswer={answer}
    />
  {/if}
</div>
