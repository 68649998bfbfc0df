<script lang="ts">
  // Tells users before they join that the meeting is recorded, and asks for their consent.
  import type { Api, ExternalProcessing, RecordingNotice } from '@plenary/client';
  import { onMount } from 'svelte';

  import { loadConsent, saveConsent } from '../../storage/prefs';
  import ConsentChoice from '../../ui/ConsentChoice.svelte';
  import { recordingText } from './en';
  import type { RecordingState } from './recordings.svelte';

  interface Props {
    recordings: RecordingState | undefined;
    meeting: string;
    api: Api;
    /** False for a webinar's audience, who are asked only when they go on stage. */
    asks: boolean;
  }

  let { recordings, meeting, api, asks }: Props = $props();

  /** The interval for checking whether a recording has started in the meantime. */
  const EVERY_MS = 15_000;

  const words = recordingText.prejoin;
  // `meeting` never changes during the life of a page.
  // svelte-ignore state_referenced_locally
  const id = meeting;
  let notice = $state.raw<RecordingNotice | undefined>();
  let choice = $state(loadConsent(id));
  /** The processing whose sentence was on screen when the user chose. */
  let chosenWith = $state<ExternalProcessing | undefined>();
  const processing = $derived(notice?.externalProcessing);
  const title = $derived(notice?.isActive ? words.active : notice?.liveCaptions ? words.captions : words.later);

  // If nothing is sent, the server keeps an earlier answer, or the user is asked for consent in the meeting.
  $effect(() => {
    // A preselected answer must neither give consent to processing nor withdraw it.
    const counts = asks && notice?.consentNeeded === true && (choice === false || chosenWith === processing);
    recordings?.prepareAnswer(counts ? choice : undefined, processing);
  });
  $effect(() => {
    if (recordings) recordings.processing = processing;
  });

  onMount(() => {
    const look = async (): Promise<void> => {
      // Ignore failures: the user is then asked for consent in the meeting.
      notice = await api.recordingNotice(id).catch(() => notice);
    };
    void look();
    const timer = setInterval(() => void look(), EVERY_MS);
    return () => clearInterval(timer);
  });

  function choose(agrees: boolean): void {
    [choice, chosenWith] = [agrees, processing];
    saveConsent(id, agrees);
  }
</script>

<div role="status">
  {#if notice?.consentNeeded && !asks}
    <p data-testid="recording-notice">{title}</p>
  {:else if notice?.consentNeeded}
    <ConsentChoice question={title} {words} {choice} name="prejoin" testid="recording-notice" onchoose={choose}>
      {#if processing}
        <p class="panel-hint" data-testid="processing-notice">{recordingText.processing[processing]}</p>
      {/if}
      <p class="panel-hint" data-testid="sharing-notice">{recordingText.sharing}</p>
      <p class="panel-hint">{words.hint}</p>
    </ConsentChoice>
  {/if}
</div>
