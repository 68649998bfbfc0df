<script lang="ts">
  // What attendees can do in a meeting.
  import type { OwnPolicy, PermissionName } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import { everyoneText } from '../moderation/en';
  import PermissionSwitches from '../moderation/PermissionSwitches.svelte';
  import { PERMISSIONS, withPermission } from '../moderation/presets';
  import type { Form } from './form';

  let { form = $bindable(), policy }: { form: Form; policy: OwnPolicy | undefined } = $props();

  /** Encryption needs everyone to know everyone. */
  const names = $derived(PERMISSIONS.filter((name) => name !== 'see_attendees' || !form.e2ee));

  function set(permission: PermissionName, isGranted: boolean): Promise<boolean> {
    form.denied = withPermission(form.denied, permission, isGranted);
    return Promise.resolve(true);
  }
</script>

<Card title={everyoneText.attendeesCan} description={everyoneText.exceptions}>
  <div><PermissionSwitches {names} denied={form.denied} locked={policy?.locked} onchange={set} /></div>
</Card>

<style>
  div {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(15rem, 100%), 1fr));
    column-gap: 2.5rem;
  }
</style>
