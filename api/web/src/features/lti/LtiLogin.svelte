<script lang="ts">
  // The page `/lti/login`, which sends the browser back to the platform.
  import { onMount } from 'svelte';

  import Loading from '../../portal/Loading.svelte';
  import { startLaunch } from './launch';
  import LaunchFailure from './LaunchFailure.svelte';

  let failure = $state.raw<unknown>();

  onMount(async () => {
    try {
      location.replace(await startLaunch(location.search));
    } catch (cause) {
      failure = cause;
    }
  });
</script>

{#if failure !== undefined}
  <LaunchFailure error={failure} />
{:else}
  <main class="centred"><Loading /></main>
{/if}

<style>
  main {
    padding: min(12vh, 4rem) 1.25rem;
  }
</style>
