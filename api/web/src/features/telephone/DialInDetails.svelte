<script lang="ts">
  // The numbers, the code and the keys with which people join by telephone.
  import type { DialIn } from '@plenary/client';

  import { Requests } from '../../rest/requests.svelte';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { Copier } from '../../ui/copier.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { dialInText, grouped } from './dial-in';
  import { telephoneText as words } from './en-live';

  interface Props {
    dialIn: DialIn;
    /** Adds a button that replaces the code. */
    onreplace?: (() => Promise<void>) | undefined;
  }

  let { dialIn, onreplace }: Props = $props();

  const requests = new Requests();
  const copier = new Copier(words.copyYourself);
  let replaceButton: { stop: () => Promise<void> } | undefined = $state();
  let isReplaced = $state(false);

  async function replace(send: () => Promise<void>): Promise<void> {
    isReplaced = false;
    void replaceButton?.stop();
    isReplaced = await requests.create(send);
  }
</script>

<div class="details one-column" data-testid="dial-in">
  <dl>
    {#each dialIn.numbers as { number, label, url }, place (place)}
      <div class="wrap-row">
        <dt class="quiet"><bdi>{label || words.number}</bdi></dt>
        <!-- A navigation of this page could interrupt the connections of a call. -->
        <dd><a href={url} target="_blank" dir="ltr" data-testid="dial-in-number">{number}</a></dd>
      </div>
    {/each}
    <div class="wrap-row">
      <dt class="quiet">{words.code}</dt>
      <dd class="code" dir="ltr" data-testid="dial-in-code">{grouped(dialIn.code)}</dd>
    </div>
  </dl>
  <p class="quiet">{words.steps} {words.keys}</p>
  <div class="control-row">
    <button
      type="button"
      class="button plain small"
      data-testid="copy-dial-in"
      onclick={() => void copier.copy(dialInText(dialIn))}
    >
      <Icon name={copier.isCopied ? 'check' : 'copy'} size={18} />
      <span aria-live="polite">{copier.isCopied ? words.copied : words.copy}</span>
    </button>
    {#if onreplace}
      <ConfirmButton
        bind:this={replaceButton}
        label={words.replace}
        question={words.replaceQuestion}
        confirm={words.replace}
        testid="replace-code"
        confirmtestid="replace-code-now"
        onconfirm={() => void replace(onreplace)}
      />
    {/if}
  </div>
  {#if onreplace}<p role="status" class:visually-hidden={!isReplaced}>{isReplaced ? words.replaced : ''}</p>{/if}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</div>

<style>
  .details {
    gap: 0.5rem;
  }

  dl {
    max-width: 26rem;
    margin: 0;
  }

  dl > div {
    align-items: baseline;
    justify-content: space-between;
    gap: 0 0.7rem;
    padding-block: 0.15rem;
  }

  dd {
    margin: 0;
    font-size: 1.05rem;
    font-weight: 600;
  }

  .code {
    letter-spacing: 0.03em;
    user-select: all;
  }

  p {
    font-size: 0.875rem;
  }
</style>
