<script lang="ts">
  // A button for each identity provider.
  import type { SignInProvider } from '@plenary/client';

  import { signInText as words } from '../accounts/en-portal';

  interface Props {
    providers: SignInProvider[];
    disabled: boolean;
    onchoose: (id: string) => void;
  }

  let { providers, disabled, onchoose }: Props = $props();
</script>

{#each providers as { id, label } (id)}
  <button type="button" class="button" {disabled} data-testid="provider" onclick={() => onchoose(id)}>
    {words.continueWith(label)}
  </button>
{/each}
<p class="quiet">{words.orWithPassword}</p>

<style>
  p {
    display: grid;
    grid-template-columns: 1fr auto 1fr;
    gap: 0.8rem;
    align-items: center;
    font-size: 0.875rem;
  }

  p::before,
  p::after {
    border-top: 1px solid var(--line);
    content: '';
  }
</style>
