<script lang="ts">
  // The switches of the attendee permissions, which are the same in a policy, in the form and in a call.
  import type { PermissionName } from '@plenary/client';
  import type { Snippet } from 'svelte';

  import Switch from '../../ui/Switch.svelte';
  import { everyoneText, permissionsText } from './en';

  interface Props {
    names: readonly PermissionName[];
    denied: readonly PermissionName[];
    /** The settings that a policy has locked. */
    locked?: readonly string[] | undefined;
    hints?: Partial<Record<PermissionName, string>>;
    /** Followed by the permission's name. */
    testid?: string;
    /** Returns whether the change succeeded. */
    onchange: (permission: PermissionName, isGranted: boolean) => Promise<boolean>;
    /** Rendered after each switch. */
    after?: Snippet<[PermissionName]>;
  }

  let { names, denied, locked = [], hints = {}, testid = 'permit', onchange, after }: Props = $props();

  /** A permission has no effect while one of these others is denied. */
  const IMPLIED_BY: Partial<Record<PermissionName, PermissionName[]>> = {
    join_unmuted: ['unmute', 'see_attendees'],
    ask_anonymously: ['ask'],
    edit_notes: ['chat', 'see_attendees'],
  };
</script>

{#each names as name (name)}
  {@const isDenied = denied.includes(name)}
  {@const isLocked = isDenied && locked.includes(`attendee_permissions.${name}`)}
  {@const hint = isLocked ? everyoneText.lockedByPolicy : hints[name]}
  <!-- People know this permission by its opposite: "Attendees join muted". -->
  {@const isInverted = name === 'join_unmuted'}
  {@const isImplied = IMPLIED_BY[name]?.some((other) => denied.includes(other)) === true}
  <Switch
    label={permissionsText.names[name]}
    {...hint === undefined ? {} : { hint }}
    on={(isImplied || isDenied) === isInverted}
    isFixed={isLocked || isImplied}
    testid="{testid}-{name}"
    onchange={(on) => onchange(name, on !== isInverted)}
  />
  {@render after?.(name)}
{/each}
