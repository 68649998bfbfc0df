<script lang="ts">
  // Who can join a meeting, and how.
  import { hasRight, type OwnPolicy } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import Switch from '../../ui/Switch.svelte';
  import { everyoneText } from '../moderation/en';
  import { policiesText } from '../policies/en-portal';
  import LimitedSelect from '../policies/LimitedSelect.svelte';
  import { permits } from '../policies/settings';
  import TelephoneSwitch from '../telephone/TelephoneSwitch.svelte';
  import { loadTexts } from '../telephone/texts';
  import { schedulingText } from './en-portal';
  import { type Form, telephoneObstacle } from './form';
  import { ceilingOf } from './kinds';

  let {
    form = $bindable(),
    hasPassword,
    policy,
  }: { form: Form; hasPassword: boolean; policy: OwnPolicy | undefined } = $props();

  const words = schedulingText.access;
  const id = $props.id();
  const admitsGuests = $derived(hasRight(policy, 'admit_guests') && permits(policy, 'guests_allowed', true));
  const audiences = $derived([
    { value: true, label: words.anyone, isPermitted: admitsGuests },
    { value: false, label: words.signedIn, isPermitted: true },
  ]);
  const waitingRooms = $derived(
    (['off', 'uninvited', 'everyone'] as const).map((value) => ({
      value,
      label: words.waitingRooms[value],
      isPermitted: permits(policy, 'waiting_room_enabled', value !== 'off'),
    })),
  );
  /** Turning callers off needs no right. */
  const hadCallers = form.telephone === true;
  const obstacle = $derived(hadCallers || hasRight(policy, 'admit_callers') ? telephoneObstacle(form) : 'policy');

  function allowTelephone(on: boolean): Promise<boolean> {
    form.telephone = on;
    return Promise.resolve(true);
  }

  function removePassword(on: boolean): Promise<boolean> {
    form.removesPassword = on;
    return Promise.resolve(true);
  }
</script>

<Card title={words.title}>
  <div class="choices">
    <LimitedSelect label={words.who} bind:value={form.allowsGuests} options={audiences} testid="schedule-who" />
    <LimitedSelect
      label={words.waitingRoom}
      bind:value={form.waitingRoom}
      options={waitingRooms}
      testid="schedule-waiting-room"
    />
    <div class="field">
      <label class="field">
        <span>{everyoneText.limit}</span>
        <input
          type="number"
          required
          min="1"
          max={ceilingOf(policy, form.e2ee)}
          aria-describedby="{id}-limit"
          data-testid="schedule-limit"
          bind:value={form.limit}
        />
      </label>
      <p class="quiet" id="{id}-limit">
        {everyoneText.limitHint}
        {policy?.locked.includes('max_participants') ? policiesText.limited : ''}
      </p>
    </div>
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
  {#if form.telephone !== undefined}
    {#await loadTexts() then}<TelephoneSwitch on={form.telephone} {obstacle} onchange={allowTelephone} />{/await}
  {/if}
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
