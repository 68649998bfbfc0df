<script lang="ts">
  // The page `/lti/login`. Any site can frame it, so in a frame it is only a link to itself. The platform's frame may
  // have neither storage nor a camera.
  import { onMount } from 'svelte';

  import Loading from '../../portal/Loading.svelte';
  import { ltiText as words } from './en-portal';
  import { startLaunch } from './launch';
  import LaunchFailure from './LaunchFailure.svelte';

  const isFramed = window.self !== window.top;
  let failure = $state.raw<unknown>();

  onMount(async () => {
    try {
      if (!isFramed) location.replace(await startLaunch(location.search));
    } catch (cause) {
      failure = cause;
    }
  });
</script>

{#if failure !== undefined}
  <LaunchFailure error={failure} />
{:else}
  <main class="centred loose-stack">
    {#if isFramed}
      <h1>{words.ownWindow}</h1>
      <a class="button" href={location.href} target="_blank" data-testid="lti-window">{words.openWindow}</a>
    {:else}
      <Loading />
    {/if}
  </main>
{/if}

<style>
  main {
    padding: min(12vh, 4rem) 1.25rem;
    text-align: center;
  }

  h1 {
    font-size: 1.25rem;
  }
</style>
