<script lang="ts">
  // The features of a meeting, and whether it is recorded.
  import { hasRight, type OwnPolicy } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import Switch from '../../ui/Switch.svelte';
  import LimitedSelect from '../policies/LimitedSelect.svelte';
  import { choiceOf, permits } from '../policies/settings';
  import { schedulingText } from './en-portal';
  import { FEATURES, type Form } from './form';

  let { form = $bindable(), policy }: { form: Form; policy: OwnPolicy | undefined } = $props();

  /** Turning these off also affects hosts. The attendee permissions replace them, unless a meeting has them off. */
  const REPLACED = ['audio_enabled', 'video_enabled', 'screen_sharing_enabled'];

  const words = schedulingText.features;
  const offered = FEATURES.filter((name) => !REPLACED.includes(name) || !form.features[name]);
  const recordings = $derived(
    (['allowed', 'automatic', 'off'] as const).map((value) => ({
      value,
      label: words.recordings[value],
      isPermitted:
        permits(policy, 'recording_enabled', value !== 'off') && (value !== 'automatic' || hasRight(policy, 'record')),
    })),
  );

  function set(name: keyof Form['features'], on: boolean): Promise<boolean> {
    form.features[name] = on;
    return Promise.resolve(true);
  }
</script>

<Card title={words.title}>
  <div class="choices">
    {#if !form.e2ee}
      <div class="field">
        <LimitedSelect
          label={words.recording}
          bind:value={form.recording}
          options={recordings}
          testid="schedule-recording"
        />
        {#if form.recording !== 'off'}<p class="quiet">{words.consent}</p>{/if}
      </div>
      {#if form.recording !== 'off'}
        <LimitedSelect
          {...choiceOf(policy, 'recording_access')}
          bind:value={form.recordingAccess}
          testid="schedule-recording-access"
        />
      {/if}
    {/if}
    {#if form.features.chat_enabled}
      <LimitedSelect
        {...choiceOf(policy, 'private_chat')}
        bind:value={form.privateChat}
        testid="schedule-private-chat"
      />
      <LimitedSelect
        {...choiceOf(policy, 'chat_history')}
        bind:value={form.chatHistory}
        testid="schedule-chat-history"
      />
    {/if}
  </div>
  <div class="switches">
    {#each offered as name (name)}
      <Switch
        label={words.names[name]}
        on={form.features[name]}
        testid="feature-{name}"
        onchange={(on) => set(name, on)}
      />
    {/each}
  </div>
</Card>

<style>
  .choices {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(18rem, 100%), 1fr));
    align-items: start;
    gap: 0.75rem;
  }

  .switches {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(15rem, 100%), 1fr));
    column-gap: 2.5rem;
  }

  p {
    font-size: 0.875rem;
  }
</style>
