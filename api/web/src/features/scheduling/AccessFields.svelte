<script lang="ts">
  // Who can join a meeting, and how.
  import Card from '../../portal/Card.svelte';
  import Switch from '../../ui/Switch.svelte';
  import { schedulingText } from './en-portal';
  import type { Form } from './form';

  let { form = $bindable(), hasPassword }: { form: Form; hasPassword: boolean } = $props();

  const words = schedulingText.access;
  const id = $props.id();

  function removePassword(on: boolean): Promise<boolean> {
    form.removesPassword = on;
    return Promise.resolve(true);
  }
</script>

<Card title={words.title}>
  <div class="choices">
    <label class="field">
      <span>{words.who}</span>
      <select bind:value={form.allowsGuests} data-testid="schedule-who">
        <option value={true}>{words.anyone}</option>
        <option value={false}>{words.signedIn}</option>
      </select>
    </label>
    <label class="field">
      <span>{words.waitingRoom}</span>
      <select bind:value={form.waitingRoom} data-testid="schedule-waiting-room">
        {#each Object.entries(words.waitingRooms) as [name, label] (name)}<option value={name}>{label}</option>{/each}
      </select>
    </label>
  </div>
  <div class="field">
    <label class="field">
      <span>{hasPassword ? words.newPassword : words.optionalPassword}</span>
      <!-- It is not a password field: the host must read it to share it, and browsers would fill in their own password. -->
      <input
        bind:value={form.password}
        disabled={form.removesPassword}
        maxlength="128"
        autocomplete="off"
        autocapitalize="off"
        spellcheck="false"
        placeholder={hasPassword && !form.removesPassword ? words.keepsPassword : ''}
        aria-describedby={id}
        data-testid="schedule-password"
      />
    </label>
    <p class="quiet" {id}>{words.passwordHint}</p>
    {#if hasPassword}
      <Switch
        label={words.removePassword}
        on={form.removesPassword}
        testid="remove-password"
        onchange={removePassword}
      />
    {/if}
  </div>
</Card>

<style>
  .choices {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(18rem, 100%), 1fr));
    gap: 0.75rem;
  }

  p {
    font-size: 0.875rem;
  }
</style>
