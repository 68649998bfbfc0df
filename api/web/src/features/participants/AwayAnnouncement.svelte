<script lang="ts">
  // Announces to screen readers that a participant is away.
  import type { Member } from '@plenary/client';

  import { addedMembers, MAX_NAMES } from './announcements';
  import { isAway } from './away';
  import { awayText } from './en';
  import type { Roster } from './roster.svelte';

  let { roster }: { roster: Roster } = $props();

  let announcement = $state('');
  const away = $derived(
    [...roster.participants.values()].filter((member) => member.id !== roster.selfId && isAway(member)),
  );

  let before: Member[] = [];
  $effect(() => {
    const added = addedMembers(before, away)
      .filter(({ id }) => roster.isNews(id))
      .slice(0, MAX_NAMES);
    if (added.length > 0) announcement = awayText.announcement(added.map((member) => roster.nameOf(member)));
    // Clear the text, because screen readers announce only changes.
    else if (away.length < before.length) announcement = '';
    before = away;
  });
</script>

<p class="visually-hidden" role="status">{announcement}</p>
