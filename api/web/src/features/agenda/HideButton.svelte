<script lang="ts">
  // Asks to remove a meeting from the user's agenda.
  import type { AgendaMeeting } from '@plenary/client';

  import Icon from '../../ui/Icon.svelte';
  import { agendaText } from './en-portal';

  let { meeting, onhide }: { meeting: AgendaMeeting; onhide: (meeting: AgendaMeeting) => void } = $props();

  const label = $derived(agendaText.upcoming.hideNamed(meeting.meeting_name));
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

<style>
  button {
    width: auto;
    height: auto;
  }
</style>
