<script lang="ts">
  // Names the people whom the user can't see or hear, because they have another secret.
  import type { Roster } from '../participants/roster.svelte';
  import { encryptionText as words } from './en';
  import type { EncryptionState } from './encryption.svelte';

  let { encryption, roster, onopen }: { encryption: EncryptionState; roster: Roster; onopen: () => void } = $props();

  /** More names would cover the call. The dialog lists everyone. */
  const MAX_NAMES = 5;
  const members = $derived(encryption.strangers.flatMap((id) => roster.participants.get(id) ?? []));
  const names = $derived(members.slice(0, MAX_NAMES).map((member) => roster.nameOf(member)));
</script>

{#if names.length > 0}
  <div class="banner" data-testid="encryption-mismatch">
    <p role="alert">{encryption.isOursWrong ? words.mismatch.you : words.mismatch.others(names)}</p>
    <button type="button" onclick={onopen}>{words.mismatch.details}</button>
  </div>
{/if}
