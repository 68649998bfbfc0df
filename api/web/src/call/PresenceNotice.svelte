<script lang="ts">
  // Briefly says who has joined or left. It needs no action, so it doesn't take the place of the other notices.
  import { onMount } from 'svelte';

  import { markedName } from '../features/participants/guests';
  import { text } from '../text';
  import type { Call } from './call.svelte';
  import { presenceChange } from './presence';

  /** Screen readers announce it even if it `isHidden`. */
  let { call, isHidden }: { call: Call; isHidden: boolean } = $props();

  /** Changes within this time are reported together. */
  const BATCH_MS = 1000;
  const SHOWN_MS = 4000;

  let sentences = $state.raw<string[]>([]);

  onMount(() => {
    const { meeting, roster } = call;
    // A part of the roster doesn't show who has joined or left.
    const whole = () => (meeting.isRosterPartial ? undefined : meeting.everyone);
    let before = whole();
    /** Runs while changes are collected or a notice is shown. */
    let timer: ReturnType<typeof setTimeout> | undefined;
    const report = (): void => {
      const now = whole();
      const { joined, left } = before && now ? presenceChange(before, now, roster.selfId) : { joined: [], left: [] };
      before = now;
      sentences = [
        ...(joined.length === 0 ? [] : [text.call.joined(joined.map((member) => roster.nameOf(member)))]),
        ...(left.length === 0
          ? []
          : [text.call.othersLeft(left.map((member) => markedName(member.name, member.unverified, member.telephone)))]),
      ];
      timer = sentences.length === 0 ? undefined : setTimeout(report, SHOWN_MS);
    };
    const stop = meeting.on('participants', () => void (timer ??= setTimeout(report, BATCH_MS)));
    return () => {
      stop();
      clearTimeout(timer);
    };
  });
</script>

<div class:visually-hidden={isHidden} role="status" data-testid="presence">
  {#each sentences as sentence (sentence)}<div class="banner"><p>{sentence}</p></div>{/each}
</div>

<style>
  .banner {
    min-height: 40px;
  }

  p {
    min-width: 0;
  }
</style>
