<script lang="ts">
  // What attendees of new meetings can do, and the locks of these defaults.
  import type { PermissionName, Policy } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import { everyoneText, permissionsText } from '../moderation/en';
  import PermissionSwitches from '../moderation/PermissionSwitches.svelte';
  import { deniedIn, PERMISSIONS, withPermission } from '../moderation/presets';
  import { withDenied } from './draft';
  import { policiesText } from './en-portal';
  import Lock from './Lock.svelte';

  let { policy = $bindable() }: { policy: Policy } = $props();

  const HALVES = [PERMISSIONS.slice(0, PERMISSIONS.length / 2), PERMISSIONS.slice(PERMISSIONS.length / 2)];
  const denied = $derived(deniedIn(policy.meeting_defaults.attendee_permissions));

  function set(permission: PermissionName, isGranted: boolean): Promise<boolean> {
    policy.meeting_defaults = withDenied(policy.meeting_defaults, withPermission(denied, permission, isGranted));
    return Promise.resolve(true);
  }
</script>

<Card title={everyoneText.attendeesCan} description={policiesText.meetings.description}>
  <div class="halves">
    {#each HALVES as names (names)}
      <div class="rows">
        <PermissionSwitches {names} {denied} testid="default-permit" onchange={set}>
          {#snippet after(name)}
            <Lock bind:policy setting="attendee_permissions.{name}" name={permissionsText.names[name]} />
          {/snippet}
        </PermissionSwitches>
      </div>
    {/each}
  </div>
</Card>

<style>
  .halves {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(22rem, 100%), 1fr));
    align-items: start;
    column-gap: 2rem;
  }

  .rows {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    column-gap: 1.25rem;
  }
</style>
