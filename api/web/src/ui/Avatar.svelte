<script lang="ts">
  // A participant's initials, in a colour that is the same in every browser.

  import { AVATAR_COLOURS, colourIndex, initials } from './avatars';

  /** `size` is the diameter, as a CSS length. */
  let { participant, name, size = '2rem' }: { participant: string; name: string; size?: string } = $props();

  const colour = $derived(AVATAR_COLOURS[colourIndex(participant, AVATAR_COLOURS.length)]);
</script>

<span
  class="initials centred"
  aria-hidden="true"
  style:background={colour?.background}
  style:color={colour?.text}
  style:width={size}
  style:font-size="calc({size} * 0.4)"
>
  {initials(name)}
</span>

<style>
  .initials {
    flex: none;
    aspect-ratio: 1;
    border-radius: 50%;
    font-weight: 600;
    letter-spacing: 0.01em;
  }
</style>
