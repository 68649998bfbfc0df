<script lang="ts">
  // What attendees can do in a meeting.
  import type { OwnPolicy, PermissionName } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import Switch from '../../ui/Switch.svelte';
  import { everyoneText } from '../moderation/en';
  import PermissionSwitches from '../moderation/PermissionSwitches.svelte';
  import { PERMISSIONS, withPermission } from '../moderation/presets';
  import { schedulingText } from './en-portal';
  import type { Form } from './form';

  let { form = $bindable(), policy }: { form: Form; policy: OwnPolicy | undefined } = $props();

  /** Encryption needs everyone to know everyone. */
  const names = $derived(PERMISSIONS.filter((name) => name !== 'see_attendees' || !form.e2ee));

  /** Only what the main room denies can differ in a breakout room, and only if no policy locks it. */
  const inGroups = $derived(
    (['draw', 'share_screen'] as const).filter(
      (name) =>
        form.features.breakout_rooms_enabled &&
        form.denied.includes(name) &&
        !policy?.locked.includes(`attendee_permissions.${name}`),
    ),
  );

  function setInGroups(permission: keyof Form['inGroups'], isGranted: boolean): Promise<boolean> {
    form.inGroups[permission] = isGranted;
    return Promise.resolve(true);
  }

  function set(permission: PermissionName, isGranted: boolean): Promise<boolean> {
    form.denied = withPermission(form.denied, permission, isGranted);
    return Promise.resolve(true);
  }
</script>

<Card title={everyoneText.attendeesCan} description={everyoneText.exceptions}>
  <div>
    <PermissionSwitches {names} denied={form.denied} locked={policy?.locked} onchange={set} />
    {#each inGroups as name (name)}
      <Switch
        label={schedulingText.inGroups[name]}
        on={form.inGroups[name]}
        testid="in-groups-{name}"
        onchange={(isOn) => setInGroups(name, isOn)}
      />
    {/each}
  </div>
</Card>

<style>
  div {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(15rem, 100%), 1fr));
    column-gap: 2.5rem;
  }
</style>
