<script lang="ts">
  // Asks for more of a large roster while the call needs it. Lists of people ask for themselves.
  import { canModerate, otherDeviceOf } from '@plenary/client';

  import type { Call } from './call.svelte';
  import { MAX_TILES } from './stage/tiles';

  let { call }: { call: Call } = $props();

  /** The current page and the next one. */
  const PAGES_AHEAD = 2;

  const { chat, roster, view, webinar } = $derived(call);
  /** Hosts, co-hosts, shared screens and the user are always listed. */
  const mayDropOut = (id: string): boolean => id !== roster.selfId && !canModerate(roster.participants.get(id));
  // The first part of a webinar's roster has the stage and the hands, which is enough for its hosts.
  const needsAll = $derived(
    (canModerate(roster.self) && !webinar.isWebinar) ||
      (roster.self?.role === 'attendee' && otherDeviceOf(roster.self) !== undefined) ||
      call.openPanel === 'breakouts' ||
      (chat.to !== undefined && mayDropOut(chat.to)) ||
      call.tiles.some(
        ({ key, source, participant }) => source === 'camera' && view.isPinned(key) && mayDropOut(participant),
      ),
  );

  // A part has only as many hands as its size, so it must stay larger than the queue for a host's count to be right.
  const forHands = $derived(canModerate(roster.self) ? roster.hands.length * 2 : 0);

  $effect(() => roster.demand.need(needsAll ? Infinity : Math.max(forHands, (view.page + PAGES_AHEAD) * MAX_TILES)));
</script>
