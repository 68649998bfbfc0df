<script lang="ts">
  // The features of a meeting, and whether it is recorded.
  import Card from '../../portal/Card.svelte';
  import Switch from '../../ui/Switch.svelte';
  import { schedulingText } from './en-portal';
  import { FEATURES, type Form } from './form';

  let { form = $bindable() }: { form: Form } = $props();

  const words = schedulingText.features;

  function set(name: keyof Form['features'], on: boolean): Promise<boolean> {
    form.features[name] = on;
    return Promise.resolve(true);
  }
</script>

<Card title={words.title}>
  {#if !form.e2ee}
    <div class="field">
      <label class="field">
        <span>{words.recording}</span>
        <select bind:value={form.recording} data-testid="schedule-recording">
          {#each Object.entries(words.recordings) as [name, label] (name)}<option value={name}>{label}</option>{/each}
        </select>
      </label>
      {#if form.recording !== 'off'}<p class="quiet">{words.consent}</p>{/if}
    </div>
  {/if}
  <div class="switches">
    {#each FEATURES as name (name)}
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
  .switches {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(15rem, 100%), 1fr));
    column-gap: 2.5rem;
  }

  p {
    font-size: 0.875rem;
  }
</style>
