<script lang="ts">
  // Marks a participant whose connection is weak. Good connections get no mark, so that a weak one stands out.
  import Icon from '../../ui/Icon.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { describeWeakness, kindOf } from './weakness';

  let { roster, participant }: { roster: Roster; participant: string } = $props();

  const weakness = $derived(roster.weakConnections.get(participant));
  const member = $derived(roster.participants.get(participant));
</script>

{#if weakness && member}
  {@const label = describeWeakness(weakness, participant === roster.selfId ? undefined : roster.nameOf(member))}
  <span role="img" aria-label={label} title={label} data-testid="weak-connection" data-kind={kindOf(weakness)}>
    <Icon name="weak-signal" size={18} />
  </span>
{/if}

<style>
  span {
    display: grid;
    flex: none;
    place-items: center;
    width: 1.6rem;
    height: 1.6rem;
    /* The border becomes visible in forced colours, which remove the background. */
    border: 1px solid transparent;
    border-radius: 8px;
    background: var(--warn-soft);
    color: var(--warn-text);
  }
</style>
