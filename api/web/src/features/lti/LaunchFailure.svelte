<script lang="ts">
  // Says why a launch has failed. The server's details name what an administrator must change.
  import { errorMessage, withDetails } from '../../rest/errors';
  import { portalText } from '../../text/portal';
  import Message from '../../ui/Message.svelte';
  import { ltiText as words } from './en-portal';
  import { isRefusal } from './launch';

  let { error }: { error: unknown } = $props();
</script>

<div class="break-anywhere" data-testid="lti-failure">
  {#if isRefusal(error)}
    <Message title={words.notOpened} details={withDetails(words.openAgain, error.message)} />
  {:else}
    <Message title={words.notOpened} details={errorMessage(error)}>
      <button type="button" class="button" onclick={() => location.reload()}>{portalText.portal.tryAgain}</button>
    </Message>
  {/if}
</div>

<style>
  div {
    height: 100%;
  }
</style>
