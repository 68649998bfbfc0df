<script lang="ts">
  // Warns a host that a speaker or presenter is missing from the recording or the live stream.
  import { type ConsentList, hasTrack } from '@plenary/client';
  import { onDestroy, untrack } from 'svelte';
  import { SvelteMap, SvelteSet } from 'svelte/reactivity';

  import { leftOutText } from '../features/participants/en-live';
  import { recordingText } from '../features/recordings/en';
  import { ignoreFailedRequest } from '../rest/errors';
  import { Requests } from '../rest/requests.svelte';
  import { text } from '../text';
  import Icon from '../ui/Icon.svelte';
  import { Throttle } from '../ui/throttle';
  import type { Call } from './call.svelte';
  import { missingFrom } from './left-out';

  let { call }: { call: Call } = $props();

  /** How long someone counts as a speaker after their last word. */
  const LINGER_MS = 15_000;
  /** The minimum interval between reloads of the answers in large meetings. */
  const RELOAD_MS = 10_000;

  const { liveStream, recordings, roster, whiteboards } = $derived(call);
  const requests = new Requests();
  const dismissed = new SvelteSet<string>();
  const asked = new SvelteSet<string>();
  /** The recent speakers, the latest last. Those who have stopped have a timer that removes them. */
  const speakers = new SvelteMap<string, ReturnType<typeof setTimeout> | undefined>();
  /** All answers, of which a large meeting's notification has only the first. */
  let loaded = $state.raw<ConsentList | undefined>();

  const recording = $derived(recordings.current?.id);
  const isRecording = $derived(recordings.current?.status === 'active');
  const isStreaming = $derived(liveStream.current !== undefined);
  const consents = $derived(recordings.consents.more === true && loaded ? loaded : recordings.consents);
  const subjects = $derived.by(() => {
    if (!isRecording && !isStreaming) return [];
    const shown = [...roster.participants.values()].filter(
      (one) => one.spotlighted_at !== undefined || hasTrack(one, 'screen'),
    );
    const heard = [whiteboards.shown?.slides?.presenter ?? '', ...speakers.keys()];
    const all = [...shown, ...heard.flatMap((id) => roster.participants.get(id) ?? [])];
    return all.filter(({ id }) => id !== roster.selfId && !dismissed.has(id));
  });
  const warning = $derived(
    subjects
      .flatMap((member) => {
        const streamed = isStreaming ? liveStream.notice?.consenting : undefined;
        const missing = missingFrom(member, isRecording ? consents : undefined, streamed);
        return missing === undefined ? [] : { member, missing };
      })
      .at(-1),
  );

  function follow(now: readonly string[]): void {
    for (const [id, timer] of speakers) {
      if (timer !== undefined || now.includes(id)) continue;
      speakers.set(
        id,
        setTimeout(() => speakers.delete(id), LINGER_MS),
      );
    }
    for (const id of now) {
      clearTimeout(speakers.get(id));
      speakers.set(id, undefined);
    }
  }

  const loading = new Throttle<readonly string[]>(RELOAD_MS, () => {
    recordings.client.allConsents().then((all) => (loaded = all), ignoreFailedRequest);
  });

  $effect(() => {
    const now = roster.speakers;
    untrack(() => follow(now));
  });
  // No notification reports the answers beyond a truncated list.
  $effect(() => {
    if (isRecording && recordings.consents.more === true && subjects.some(({ id }) => !consents.agreed.includes(id)))
      loading.push([...subjects.map(({ id }) => id), ...roster.speakers]);
  });
  $effect(() => {
    void [recording, isStreaming];
    untrack(() => [dismissed, asked].forEach((ids) => ids.clear()));
  });
  onDestroy(() => {
    loading.stop();
    speakers.forEach((timer) => clearTimeout(timer));
  });

  async function ask(id: string): Promise<void> {
    if (await requests.run(recordings.client.ask(id))) asked.add(id);
  }
</script>

<div role="status">
  {#if warning}
    {@const { member, missing } = warning}
    <div class="banner" data-testid="left-out">
      <Icon name="warning" size={20} />
      <p><strong>{leftOutText[missing](roster.nameOf(member))}</strong> {leftOutText.reason}</p>
      {#if missing !== 'stream'}
        <button type="button" data-testid="left-out-ask" onclick={() => void ask(member.id)}>
          {asked.has(member.id) ? recordingText.answers.asked : recordingText.answers.ask}
        </button>
      {/if}
      <button type="button" data-testid="left-out-dismiss" onclick={() => dismissed.add(member.id)}>
        {text.controls.dismissNotice}
      </button>
      {#if requests.error !== ''}<p role="alert">{requests.error}</p>{/if}
    </div>
  {/if}
</div>
