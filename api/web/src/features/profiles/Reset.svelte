<script lang="ts">
  // Resets a password. Without a link's token in the fragment, the page requests a link.
  import NewPassword from './NewPassword.svelte';
  import RequestReset from './RequestReset.svelte';

  const token = location.hash.slice(1);
</script>

{#if token === ''}<RequestReset />{:else}<NewPassword {token} />{/if}
