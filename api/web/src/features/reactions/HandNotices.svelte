<script lang="ts">
  // Announces raised hands. Hosts get a notice that opens the list; others only get a screen reader announcement.
  import { canModerate, type Member } from '@plenary/client';
  import { untrack } from 'svelte';

  import type { Notices } from '../../ui/notices.svelte';
  import { addedMembers, MAX_NAMES } from '../participants/announcements';
  import type { Roster } from '../participants/roster.svelte';
  import { handsText } from './en';

  let { roster, notices, showsPeople }: { roster: Roster; notices: Notices; showsPeople: boolean } = $props();

  let announcement = $state('');
  const { hands } = $derived(roster);

  let before: Member[] = [];
  $effect(() => {
    const others = addedMembers(before, hands).filter(
      ({ id, hand_raised_at: at }) => id !== roster.selfId && roster.isNews(id, at),
    );
    const isShorter = hands.length < before.length;
    before = hands;
    if (others.length === 0) {
      // Clear the text, because screen readers announce only changes.
      if (isShorter) announcement = '';
      return;
    }
    const count = handsText.count(hands.length);
    const [words, details] =
      others.length > MAX_NAMES
        ? [count, '']
        : [
            handsText.raised(others.map((member) => roster.nameOf(member))),
            hands.length > others.length ? `(${count})` : '',
          ];
    if (canModerate(roster.self) && !showsPeople)
      untrack(() => notices.show({ key: 'hands', title: words, text: details, panel: 'people' }));
    else announcement = words;
  });
</script>

<p class="visually-hidden" role="status" data-testid="hand-announcement">{announcement}</p>
