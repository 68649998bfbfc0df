<script lang="ts">
  // The defaults of new meetings, and their locks.
  import type { Policy } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import { everyoneText } from '../moderation/en';
  import { highestLimit } from '../moderation/limit';
  import { withLimit, withTelephone } from './draft';
  import { policiesText } from './en-portal';
  import Lock from './Lock.svelte';
  import { labelOf, SETTINGS, VALUES } from './settings';

  let { policy = $bindable(), hasTelephone }: { policy: Policy; hasTelephone: boolean } = $props();

  const words = policiesText.meetings;
</script>

<Card title={words.title} description={words.description}>
  <div class="settings">
    {#each SETTINGS as setting (setting)}
      {@const { name } = words.settings[setting]}
      <div class="setting">
        <label class="field">
          <span>{name}</span>
          <select bind:value={policy.meeting_defaults[setting]} data-testid="default-{setting}">
            {#each VALUES[setting] as value (value)}<option {value}>{labelOf(setting, value)}</option>{/each}
          </select>
        </label>
        <Lock bind:policy {setting} {name} />
      </div>
    {/each}
    <div class="setting">
      <label class="field">
        <span>{everyoneText.limit}</span>
        <!-- A lock without a number would limit nothing. -->
        <input
          type="number"
          min="1"
          max={highestLimit()}
          required={policy.locked.includes('max_participants')}
          placeholder={words.limitByKind}
          data-testid="default-max_participants"
          bind:value={
            () => policy.meeting_defaults.max_participants ?? null,
            (limit) => (policy.meeting_defaults = withLimit(policy.meeting_defaults, limit))
          }
        />
      </label>
      <Lock bind:policy setting="max_participants" name={everyoneText.limit} />
    </div>
    {#if hasTelephone}
      <label class="field">
        <span>{words.telephone.name}</span>
        <select
          data-testid="default-telephone_enabled"
          bind:value={
            () => policy.meeting_defaults.telephone_enabled === true,
            (isEnabled) => (policy.meeting_defaults = withTelephone(policy.meeting_defaults, isEnabled))
          }
        >
          <option value={false}>{words.telephone.off}</option>
          <option value={true}>{words.telephone.on}</option>
        </select>
      </label>
    {/if}
  </div>
</Card>

<style>
  .settings {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(22rem, 100%), 1fr));
    gap: 0.9rem 2rem;
  }

  .setting {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: end;
    gap: 0.75rem;
  }
</style>
