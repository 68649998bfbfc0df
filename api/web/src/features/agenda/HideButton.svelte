<script lang="ts">
  // Asks to remove a meeting from the user's agenda.
  import type { AgendaMeeting } from '@plenary/client';

  import { portalText } from '../../text/portal';
  import Icon from '../../ui/Icon.svelte';

  let { meeting, onhide }: { meeting: AgendaMeeting; onhide: (meeting: AgendaMeeting) => void } = $props();

  const label = $derived(portalText.agenda.upcoming.hideNamed(meeting.meeting_name));
</script>

<button
  type="button"
  class="icon-button"
  aria-label={label}
  title={label}
  data-testid="hide-meeting"
  onclick={() => onhide(meeting)}
>
  <Icon name="close" />
</button>
