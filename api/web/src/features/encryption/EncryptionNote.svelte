<script lang="ts">
  // In an encrypted call, says what encryption means for a feature.
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import { useEncryption } from './encryption.svelte';

  /** `about` is a feature or a panel. Nothing is shown for one without a note. */
  let { about }: { about: string | undefined } = $props();

  const encryption = useEncryption();
  const note = $derived((text.encryption.notes as Partial<Record<string, string>>)[about ?? '']);
</script>

{#if encryption?.isOn && note !== undefined}
  <p data-testid="encryption-note-{about}"><Icon name={about === 'chat' ? 'lock' : 'unlock'} size={16} />{note}</p>
{/if}

<style>
  p {
    display: grid;
    flex: none;
    grid-template-columns: 16px minmax(0, 1fr);
    gap: 0.45rem;
    margin: var(--note-margin, 0 0 0.5rem);
    padding: 0.4rem 0.6rem;
    border-radius: var(--radius-s);
    background: var(--sunken);
    color: var(--text);
    font-size: 0.8rem;
    line-height: 1.3;
  }
</style>
