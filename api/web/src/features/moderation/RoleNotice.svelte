<script lang="ts">
  // Shows a notice when the meeting's hosts change.
  import { roleChanges, type Participants, type RoleChange } from '@plenary/client';
  import { untrack } from 'svelte';

  import type { Notices } from '../../ui/notices.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { rolesText } from './en';

  let { roster, notices }: { roster: Roster; notices: Notices } = $props();

  const sentence = ({ member, now }: RoleChange): string => {
    const self = member.id === roster.selfId;
    if (now === 'none') return self ? rolesText.lost : '';
    // A returning host needs no notice of their own absence or return.
    if (roster.self?.role === 'host' && (now === 'returned' || (now === 'acting_host' && !self))) return '';
    if (now === 'returned') return rolesText.returned;
    return self ? rolesText.self[now] : rolesText.other[now](roster.nameOf(member));
  };

  let before: Participants = untrack(() => roster.participants);
  $effect(() => {
    const changes = roleChanges(before, roster.participants)
      .map(sentence)
      .filter((words) => words !== '');
    before = roster.participants;
    if (changes.length > 0) notices.show({ key: 'roles', title: [...new Set(changes)].join(' '), text: '' });
  });
</script>
