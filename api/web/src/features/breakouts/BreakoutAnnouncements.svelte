<script lang="ts">
  // Announces room changes and closing times to screen readers.
  import type { BreakoutState } from './breakouts.svelte';
  import { breakoutsText } from './en';

  /** `onclosed` is called when the rooms close. */
  let { breakouts, onclosed }: { breakouts: BreakoutState; onclosed: () => void } = $props();

  const words = breakoutsText.announcements;
  /** The remaining seconds at which a warning is announced. */
  const WARNINGS = [300, 60, 10];

  let announcement = $state('');

  $effect(() =>
    breakouts.client.on(
      'moved',
      (room) => (announcement = room === undefined ? words.inMainRoom : words.inRoom(room.name)),
    ),
  );

  let wasOpen = false;
  $effect(() => {
    if (wasOpen && !breakouts.isOpen) {
      onclosed();
      if (WARNINGS.some((seconds) => announcement === words.closesSoon(seconds))) announcement = '';
    }
    wasOpen = breakouts.isOpen;
  });

  $effect(() => {
    const { closesAt, isOpen } = breakouts;
    if (closesAt === undefined || !isOpen) return;
    const timers = WARNINGS.flatMap((seconds) => {
      const wait = closesAt - seconds * 1000 - Date.now();
      return wait < 0 ? [] : [setTimeout(() => (announcement = words.closesSoon(seconds)), wait)];
    });
    return () => timers.forEach((timer) => clearTimeout(timer));
  });
</script>

<p class="visually-hidden" role="status" data-testid="breakout-announcements">{announcement}</p>
