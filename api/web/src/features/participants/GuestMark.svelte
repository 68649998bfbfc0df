<script lang="ts">
  // Marks a guest or a caller. It is no part of the name, so a typed name can't imitate it, or push it out of view.
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import type { Named } from './names';

  let { person }: { person: Pick<Named, 'unverified' | 'telephone'> } = $props();
</script>

{#if person.telephone}
  <span role="img" aria-label={text.profile.caller} title={text.profile.caller} data-testid="caller-mark">
    <Icon name="telephone" size={16} />
  </span>
{:else if person.unverified}<small data-testid="guest-mark">{text.profile.guest}</small>{/if}

<style>
  span {
    display: inline-flex;
    flex: none;
    vertical-align: middle;
  }

  small {
    flex: none;
    padding: 0 0.4em;
    border: 1px solid;
    border-radius: 1em;
    font-size: 0.72rem;
    font-weight: 600;
    line-height: 1.4;
    white-space: nowrap;
  }
</style>
