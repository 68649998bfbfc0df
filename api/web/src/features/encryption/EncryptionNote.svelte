<script lang="ts">
  // In an encrypted call, says what encryption means for a feature.
  import Icon from '../../ui/Icon.svelte';
  import { encryptionText } from './en';
  import { useEncryption } from './encryption.svelte';

  /** `about` is a feature or a panel. Nothing is shown for one without a note. `isShort` is for toolbars. */
  let { about, isShort = false }: { about: string; isShort?: boolean } = $props();

  const encryption = useEncryption();
  const note = $derived((encryptionText.notes as Partial<Record<string, string>>)[about]);
</script>

{#if encryption?.isOn && note !== undefined}
  <p class:is-short={isShort} data-testid="encryption-note-{about}">
    <Icon name={['messages', 'passphrase'].includes(about) ? 'lock' : 'unlock'} size={16} />{isShort
      ? encryptionText.messages.clear
      : note}
  </p>
{/if}

<style>
  p {
    display: grid;
    flex: none;
    grid-template-columns: 16px minmax(0, 1fr);
    gap: 0.45rem;
    margin: var(--note-margin, 0.4rem 0.75rem);
    padding: 0.4rem 0.6rem;
    border-radius: var(--radius-s);
    background: var(--sunken);
    color: var(--text);
    font-size: 0.8rem;
    line-height: 1.3;
  }

  .is-short {
    margin: 0;
    padding-block: 0.2rem;
  }
</style>
