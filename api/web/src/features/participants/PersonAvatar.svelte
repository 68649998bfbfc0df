<script lang="ts">
  // A participant's avatar. A caller's shows a telephone, since a number has no initials.
  import Avatar from '../../ui/Avatar.svelte';
  import { colourOf } from '../../ui/avatars';
  import Icon from '../../ui/Icon.svelte';
  import type { Named } from './names';

  /** `size` is the diameter, as a CSS length. */
  let { person, size = '2rem' }: { person: Omit<Named, 'id'>; size?: string } = $props();
</script>

{#if person.telephone}
  {@const colour = colourOf(person.name)}
  <span class="initials centred" style:background={colour?.background} style:color={colour?.text} style:width={size}>
    <Icon name="telephone" />
  </span>
{:else}
  <Avatar name={person.name} {size} />
{/if}

<style>
  span {
    flex: none;
    aspect-ratio: 1;
    border-radius: 50%;
  }

  span :global(svg) {
    width: 55%;
    height: auto;
  }
</style>
