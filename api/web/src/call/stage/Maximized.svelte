<script lang="ts">
  // Keeps the browser in full screen while a shared screen is maximized. Without that API, it only fills the window.
  import { onMount } from 'svelte';

  import { setFullScreen } from '../bar/actions';

  let { onexit }: { onexit: () => void } = $props();

  onMount(() => {
    if (document.fullscreenElement) return;
    setFullScreen(true);
    return () => setFullScreen(false);
  });
</script>

<svelte:document onfullscreenchange={() => document.fullscreenElement === null && onexit()} />
<svelte:window onkeydown={({ key, defaultPrevented }) => key === 'Escape' && !defaultPrevented && onexit()} />
