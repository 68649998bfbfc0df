<script lang="ts">
  // The API keys and the LiveKit keys.
  import Keys from '../../features/keys/Keys.svelte';
  import LiveKitKeys from '../../features/livekit/LiveKitKeys.svelte';
  import type { Session } from '../../portal/session';

  let { session }: { session: Session } = $props();
</script>

<Keys {session}><LiveKitKeys api={session.api} /></Keys>
