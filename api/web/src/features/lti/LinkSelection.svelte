<script lang="ts">
  // Deep linking: a teacher chooses what a new link in their course leads to.
  import { tick } from 'svelte';

  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { ltiText } from './en-portal';
  import { select } from './launch';

  let { title }: { title: string } = $props();

  const words = ltiText.selection;
  const requests = new Requests(errorMessage);
  let isShared = $state(false);
  let response = $state.raw<{ url: string; jwt: string } | undefined>();
  let toPlatform: HTMLFormElement | undefined = $state();

  function onsubmit(event: SubmitEvent): void {
    event.preventDefault();
    void requests.create(async () => {
      response = await select(title, isShared);
      await tick();
      toPlatform?.submit();
    });
  }
</script>

<form class="loose-stack" {onsubmit}>
  <h1>{words.heading}</h1>
  <label class="field">
    <span>{words.title}</span>
    <input required maxlength="100" dir="auto" data-testid="lti-title" bind:value={title} />
  </label>
  <label class="control-label">
    <input type="radio" name="room" value={false} bind:group={isShared} />{words.own}
  </label>
  <label class="control-label">
    <input type="radio" name="room" value={true} data-testid="lti-shared" bind:group={isShared} />{words.shared}
  </label>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  <div><button class="button" data-testid="lti-select">{words.add}</button></div>
</form>
<form hidden method="post" action={response?.url} bind:this={toPlatform}>
  <input type="hidden" name="JWT" value={response?.jwt} />
</form>

<style>
  form {
    width: min(30rem, 100%);
    margin-inline: auto;
  }

  h1 {
    font-size: 1.25rem;
  }
</style>
