<script lang="ts">
  // Copies the meeting link. An application invites people itself, so the users of its join links don't get this.
  import { linkSession } from '../../rest/join-link';
  import { text } from '../../text';
  import { Copier } from '../../ui/copier.svelte';
  import Icon from '../../ui/Icon.svelte';

  let { link }: { link: string } = $props();

  const copier = new Copier(text.call.copyLinkYourself);
  const label = $derived(copier.isCopied ? text.call.linkCopied : text.call.copyLink);
</script>

{#if !linkSession}<button
    type="button"
    class="framed"
    data-testid="copy-link"
    aria-label={label}
    onclick={() => void copier.copy(link)}
  >
    <Icon name={copier.isCopied ? 'check' : 'link'} size={20} /><span>{label}</span>
  </button>{/if}

<style>
  button {
    display: inline-flex;
    flex: none;
    align-items: center;
    justify-content: center;
    gap: 0.4rem;
    min-width: 40px;
    min-height: 40px;
    padding: 0 0.85rem;
    background: var(--surface);
    font-size: 0.92rem;
    font-weight: 550;
  }

  button:hover {
    background: var(--sunken);
  }

  @media (max-width: 480px) {
    button {
      padding: 0;
    }

    span {
      display: none;
    }
  }
</style>
