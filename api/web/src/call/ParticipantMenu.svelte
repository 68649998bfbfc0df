<script lang="ts">
  // The menu button of a participant.
  import type { Member } from '@plenary/client';

  import { menuText } from '../features/moderation/en';
  import ActionMenu from '../ui/ActionMenu.svelte';
  import type { Call } from './call.svelte';
  import { actionsFor } from './participant-actions';

  let { call, member }: { call: Call; member: Member } = $props();
</script>

<!-- Everyone who has a tile can be pinned, so their entries are needed only once the menu opens. -->
<ActionMenu
  notices={call.notices}
  label={menuText.of(call.roster.nameOf(member))}
  actions={call.webinar.isInAudience(member) ? actionsFor(call, member) : () => actionsFor(call, member)}
  testids={{ button: 'menu', menu: 'participant-menu' }}
/>
