<script lang="ts">
  // Tells users before they join that the meeting is recorded, and asks for their consent.
  import type { Api, RecordingNotice } from '@plenary/client';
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
  const title = $derived(notice?.isActive ? words.active : notice?.liveCaptions ? words.captions : words.later);

  // If the user makes no choice here, they are asked for consent in the meeting.
  $effect(() => recordings?.prepareAnswer(asks && notice?.consentNeeded === true ? choice : undefined));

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
    choice = agrees;
    saveConsent(id, agrees);
  }
</script>

<div role="status">
  {#if notice?.consentNeeded && !asks}
    <p data-testid="recording-notice">{title}</p>
  {:else if notice?.consentNeeded}
    <ConsentChoice question={title} {words} {choice} name="prejoin" testid="recording-notice" onchoose={choose}>
      <p class="panel-hint" data-testid="sharing-notice">{recordingText.sharing}</p>
      <p class="panel-hint">{words.hint}</p>
    </ConsentChoice>
  {/if}
</div>
