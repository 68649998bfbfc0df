<script lang="ts">
  // The recording dialog: status and the user's consent, plus the recording controls for hosts.
  import { canModerate } from '@plenary/client';
  import { onMount } from 'svelte';

  import { withDetails } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { useEncryption } from '../encryption/encryption.svelte';
  import { missingText } from '../moderation/en';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import Answers from './ConsentAnswers.svelte';
  import { recordingText } from './en';
  import type { RecordingState } from './recordings.svelte';

  let {
    recordings,
    roster,
    permissions,
    onclose,
  }: { recordings: RecordingState; roster: Roster; permissions: Permissions; onclose: () => void } = $props();

  const words = recordingText.dialog;
  const requests = new Requests();
  /** A page with a secret encrypts in any meeting, so a recording would hold only ciphertext. */
  const encryption = useEncryption();
  const { client, current, processing } = $derived(recordings);
  const isHost = $derived(canModerate(roster.self));
  const isPaused = $derived(current?.status === 'paused');
  const headline = $derived(
    current === undefined ? words.none : isPaused ? words.paused : words.since(new Date(current.started_at)),
  );
  const notice = $derived([processing && recordingText.processing[processing], recordingText.sharing].join(' ').trim());
  let isErased = $state(false);

  onMount(() => recordings.readNotice());

  /** Runs a request and, on success, closes the dialog so that it doesn't hide the notice about the change. */
  async function control(request: Promise<void>): Promise<void> {
    if (await requests.run(request)) onclose();
  }

  async function erase(): Promise<void> {
    isErased = await requests.run(client.erase());
  }
</script>

<Dialog title={recordingText.title} name="recording" {onclose}>
  <div class="content">
    <p>{headline}</p>
    {#if recordings.problem}
      <p class="error-text break-anywhere" role="alert" data-testid="recording-problem">
        {withDetails(recordingText.problem, recordings.problem)}
      </p>
    {/if}
    {#if isHost && current}
      <div class="buttons control-row wrap-row">
        {#if isPaused && permissions.mayRecord}
          <button
            type="button"
            class="button small"
            data-testid="resume-recording"
            onclick={() => void control(client.resume(current.id))}
          >
            <Icon name="record" size={18} />{words.resume}
          </button>
        {:else if !isPaused}
          <button
            type="button"
            class="button plain small"
            data-testid="pause-recording"
            onclick={() => void control(client.pause(current.id))}
          >
            <Icon name="pause" size={18} />{words.pause}
          </button>
        {/if}
        {#if recordings.endsWithMeeting && current.room === undefined}
          <p class="quiet">{words.endsWithMeeting}</p>
        {:else}
          <button
            type="button"
            class="button plain small"
            data-testid="stop-recording"
            onclick={() => void control(client.stop(current.id))}
          >
            <Icon name="stop" size={18} />{words.stop}
          </button>
        {/if}
      </div>
    {:else if isHost && (permissions.settings.disabled.includes('recording') || encryption?.isOn)}
      <p class="quiet">{missingText.recording}</p>
    {:else if isHost && !permissions.mayRecord}
      <p class="quiet">{words.notAllowed}</p>
    {:else if isHost}
      <p class="quiet" data-testid="start-hint">
        {recordings.consent === 'declined' ? words.startWithoutYou : words.startHint}
        {notice}
      </p>
      <!-- svelte-ignore a11y_autofocus -->
      <div class="buttons control-row">
        <button
          type="button"
          class="button small"
          autofocus
          data-testid="start-recording"
          onclick={() => void control(recordings.start(processing))}
        >
          <Icon name="record" size={18} />{words.start}
        </button>
      </div>
    {/if}
    {#if requests.error !== ''}<p class="error-text break-anywhere" role="alert">{requests.error}</p>{/if}

    {#if roster.self && (current || recordings.wasRecorded || recordings.consent || permissions.settings.live_captions !== undefined)}
      <fieldset data-testid="own-consent">
        <legend class="panel-hint">{words.own}</legend>
        <label class="control-label">
          <input
            type="radio"
            class="checkbox"
            name="own-consent"
            checked={recordings.consent === 'agreed'}
            data-testid="record-me"
            onclick={() => void requests.run(recordings.answer(true, processing))}
          />{words.agree}
        </label>
        <label class="control-label">
          <input
            type="radio"
            class="checkbox"
            name="own-consent"
            checked={recordings.consent === 'declined'}
            data-testid="do-not-record-me"
            onchange={() => void requests.run(recordings.answer(false))}
          />{words.decline}
        </label>
        <p class="quiet">{notice}</p>
      </fieldset>
      {#if recordings.wasRecorded || recordings.consent}
        {#if isErased}
          <p role="status">{words.erased}</p>
        {:else}
          <ConfirmButton
            label={words.erase}
            question={words.eraseQuestion}
            confirm={words.eraseNow}
            testid="erase-me"
            confirmtestid="erase-me-now"
            onconfirm={() => void erase()}
          />
        {/if}
      {/if}
    {/if}
    {#if isHost && current}<Answers {recordings} {roster} />{/if}
    <button type="button" class="link borderless" data-testid="all-recordings" onclick={() => recordings.open()}>
      {words.all}
    </button>
  </div>
</Dialog>

<style>
  .content {
    display: grid;
    justify-items: start;
    gap: 0.8rem;
    width: 30rem;
    max-width: 100%;
  }

  fieldset {
    justify-self: stretch;
    min-width: 0;
    margin: 0;
    padding: 0.2rem 0 0;
    border: 0;
    border-top: 1px solid var(--line);
  }

  legend {
    float: left;
    width: 100%;
    padding: 0.5rem 0 0.1rem;
    font-weight: 600;
  }

  label {
    clear: both;
    cursor: pointer;
  }

  .link {
    min-height: 40px;
    padding: 0;
    color: var(--accent);
    text-decoration: underline;
  }
</style>
