<script lang="ts">
  // Chooses a recurrence rule: a common one in words, or a custom one.
  import { isComplete, wallClock } from '../../portal/wall-clock';
  import CustomRepeat from './CustomRepeat.svelte';
  import { schedulingText } from './en-portal';
  import { PRESETS, type Repeat, ruleOf, type Start } from './repeat';
  import { describeRule } from './rule-words';

  let { repeat = $bindable(), start: given }: { repeat: Repeat | string | null; start: Start } = $props();

  const words = schedulingText.repeat;
  const presets = Object.entries<Repeat>(PRESETS);
  /** While the user edits the date, it may be incomplete. */
  const start = $derived(isComplete(given) ? given : { ...given, ...wallClock(Date.now(), given.zone) });
  /** A rule that the form can't edit stays among the choices, so that the user can return to it. */
  const kept = typeof repeat === 'string' ? repeat : undefined;

  function initialChoice(): string {
    if (repeat === null || typeof repeat === 'string') return repeat === null ? 'none' : 'kept';
    const rule = ruleOf(repeat, start);
    return presets.find(([, preset]) => ruleOf(preset, start) === rule)?.[0] ?? 'custom';
  }

  let choice = $state(initialChoice());

  function choose(name: string): void {
    choice = name;
    const preset = presets.find(([known]) => known === name)?.[1];
    if (preset) repeat = structuredClone(preset);
    else if (name !== 'custom') repeat = name === 'kept' ? (kept ?? null) : null;
    else if (repeat === null || typeof repeat === 'string') repeat = structuredClone(PRESETS.weekly);
  }
</script>

<label class="field">
  <span>{words.label}</span>
  <select bind:value={() => choice, choose} data-testid="schedule-repeat">
    <option value="none">{words.none}</option>
    {#each presets as [name, preset] (name)}
      <option value={name}>{describeRule(ruleOf(preset, start), start)}</option>
    {/each}
    {#if kept !== undefined}<option value="kept">{describeRule(kept, start)}</option>{/if}
    <option value="custom">{words.custom}</option>
  </select>
</label>
{#if typeof repeat === 'string'}
  <p class="quiet">{words.kept}</p>
{:else if choice === 'custom' && repeat !== null}
  <CustomRepeat bind:repeat {start} />
{/if}

<style>
  p {
    margin-top: -0.5rem;
    font-size: 0.92rem;
  }
</style>
