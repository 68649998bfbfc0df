<script lang="ts">
  // The lock in the header of an encrypted call.
  import Icon from '../../ui/Icon.svelte';
  import { encryptionText as words } from './en';
  import type { EncryptionState } from './encryption.svelte';

  let { encryption, onopen }: { encryption: EncryptionState; onopen: () => void } = $props();

  const warns = $derived(encryption.strangers.length > 0);
  const label = $derived(warns ? words.badgeWarning : words.badgeLabel);
</script>

{#if encryption.isOn}
  <button
    type="button"
    class="borderless"
    class:warns
    aria-label={label}
    title={label}
    aria-haspopup="dialog"
    data-testid="encryption-badge"
    onclick={onopen}
  >
    <Icon name={warns ? 'warning' : 'lock'} size={18} /><span>{words.badge}</span>
  </button>
{/if}

<style>
  button {
    display: inline-flex;
    flex: none;
    align-items: center;
    justify-content: center;
    gap: 0.35rem;
    min-width: 40px;
    min-height: 40px;
    padding: 0 0.6rem;
    border-radius: var(--radius-s);
    font-size: 0.92rem;
    font-weight: 550;
  }

  button:not(.warns) :global(svg) {
    color: var(--good);
  }

  button:hover {
    background: var(--sunken);
  }

  .warns {
    background: var(--warn-soft);
    color: var(--warn-text);
  }

  @container (max-width: 40rem) {
    span {
      display: none;
    }
  }
</style>
