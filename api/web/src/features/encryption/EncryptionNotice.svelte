<script lang="ts">
  // Tells the user before joining that the call will be encrypted.
  import Icon from '../../ui/Icon.svelte';
  import { encryptionText as words } from './en';
  import type { EncryptionState } from './encryption.svelte';

  /** `isSetUp` is false if the server says that the meeting isn't encrypted. */
  let { encryption, isSetUp }: { encryption: EncryptionState; isSetUp: boolean } = $props();
</script>

{#if encryption.isOn}
  <div class="outlined" class:warns={!isSetUp} data-testid="encryption-notice">
    <Icon name="lock" size={20} />
    <p>{isSetUp ? words.isOn : words.notSetUp}</p>
    <button type="button" data-testid="change-secret" onclick={() => encryption.change()}>{words.change}</button>
  </div>
{/if}

<style>
  div {
    display: grid;
    grid-template-columns: 20px minmax(0, 1fr);
    gap: 0 0.6rem;
    padding: 0.7rem 0.9rem 0.4rem;
    font-size: 0.92rem;
  }

  div > :global(svg) {
    color: var(--good);
  }

  .warns {
    background: var(--warn-soft);
    color: var(--warn-text);
  }

  button {
    grid-column: 2;
    justify-self: start;
    min-height: 32px;
    padding: 0;
    border: 0;
    background: none;
    color: inherit;
    text-align: start;
    text-decoration: underline;
  }
</style>
