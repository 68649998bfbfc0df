<script lang="ts">
  // The page `/lti`, which finishes a launch. Any site can frame it, and a frame may lack the camera, so there it only
  // hands the launch to a new window. It finishes the launch at once, because platforms let theirs expire in minutes.
  import Loading from '../../portal/Loading.svelte';
  import { ROOT } from '../../rest/link';
  import { isFramed } from '../../storage/store';
  import { ltiText as words } from './en-portal';
  import { finishLaunch, launchToken } from './launch';
  import LaunchFailure from './LaunchFailure.svelte';
  import LinkSelection from './LinkSelection.svelte';
  import LtiRoom from './LtiRoom.svelte';
</script>

{#await finishLaunch()}
  <main class="centred"><Loading /></main>
{:then selection}
  {#if selection}
    <main class="one-column"><LinkSelection title={selection.title ?? words.untitled} /></main>
  {:else if isFramed}
    <main class="centred">
      <form class="loose-stack" method="post" action="{ROOT}lti/window" target="_blank">
        <h1>{words.ownWindow}</h1>
        <input type="hidden" name="token" value={launchToken()} />
        <div><button class="button" data-testid="lti-window">{words.openWindow}</button></div>
      </form>
    </main>
  {:else}
    <LtiRoom />
  {/if}
{:catch error}
  <LaunchFailure {error} />
{/await}

<style>
  main {
    padding: min(12vh, 4rem) 1.25rem;
  }

  form {
    text-align: center;
  }

  h1 {
    font-size: 1.25rem;
  }
</style>
