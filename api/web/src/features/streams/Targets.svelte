<script lang="ts">
  // The RTMP targets of the stream, and forms for more.
  import type { StreamDestination } from '@plenary/client';

  import { withDetails } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { destinationOf } from './destination';
  import type { StreamState } from './streams.svelte';
  import { texts } from './texts';

  type Draft = Required<StreamDestination>;

  interface Props {
    liveStream: StreamState;
    mayAdd: boolean;
    drafts: Draft[];
  }

  let { liveStream, mayAdd, drafts = $bindable() }: Props = $props();

  /** The server's limit. */
  const MAX_TARGETS = 3;

  const words = texts.dialog.targets;
  const requests = new Requests();
  const { client, current } = $derived(liveStream);
  const targets = $derived(current?.targets ?? []);
  let heading: HTMLElement | undefined = $state();

  function discard(draft: Draft): void {
    drafts = drafts.filter((one) => one !== draft);
    heading?.focus();
  }

  async function connect(event: SubmitEvent, draft: Draft): Promise<void> {
    event.preventDefault();
    if (await requests.create(() => client.addTarget(destinationOf(draft)))) discard(draft);
  }

  async function remove(id: number): Promise<void> {
    if (await requests.run(client.removeTarget(id))) heading?.focus();
  }
</script>

<section class="small-stack">
  <h3 tabindex="-1" bind:this={heading}>{words.title}</h3>
  <p class="panel-hint">{words.hint}</p>
  {#each targets as { id, server, status, problem } (id)}
    <div class="target flex-row" data-testid="stream-target" data-state={status}>
      <div class="flex-fill" role="status">
        <bdi id="stream-target-{id}">{server}</bdi>
        <p class={status === 'failed' ? 'error-text' : 'panel-hint'}>{withDetails(words[status], problem ?? '')}</p>
      </div>
      <button
        type="button"
        class="button plain small"
        aria-describedby="stream-target-{id}"
        onclick={() => void remove(id)}
      >
        {words.remove}
      </button>
    </div>
  {/each}
  {#each drafts as draft (draft)}
    <form class="small-stack outlined" autocomplete="off" onsubmit={(event) => void connect(event, draft)}>
      <label class="field">
        <span>{words.url}</span>
        <input
          required
          dir="ltr"
          inputmode="url"
          autocapitalize="off"
          spellcheck="false"
          data-testid="target-url"
          bind:value={draft.url}
          {@attach (field) => field.focus()}
        />
      </label>
      <label class="field">
        <span>{words.key}</span>
        <!-- Masked, since the host may be sharing their screen. Browsers must not fill in the account's password. -->
        <input type="password" dir="ltr" autocomplete="one-time-code" data-testid="target-key" bind:value={draft.key} />
      </label>
      <div class="control-row">
        {#if current}<button class="button small" data-testid="connect-target">{words.connect}</button>{/if}
        <button type="button" class="button plain small" onclick={() => discard(draft)}>{words.remove}</button>
      </div>
    </form>
  {/each}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  {#if mayAdd && targets.length + drafts.length < MAX_TARGETS}
    <div>
      <button
        type="button"
        class="button plain small"
        data-testid="add-target"
        onclick={() => drafts.push({ url: '', key: '' })}
      >
        {words.add}
      </button>
    </div>
  {/if}
</section>

<style>
  .target {
    gap: 0.8rem;
  }

  button {
    flex: none;
  }

  form {
    padding: 0.8rem;
  }
</style>
