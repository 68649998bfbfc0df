<script lang="ts">
  // The user's addresses that need a confirmation, and the result of opening the link from such an email.
  import { ApiError, confirmEmail, requestEmailConfirmation } from '@plenary/client';
  import { onMount } from 'svelte';

  import Card from '../../portal/Card.svelte';
  import { type Session, signIn } from '../../portal/session';
  import { errorMessage } from '../../rest/errors';
  import { confirmationIn } from '../../rest/link';
  import { Requests } from '../../rest/requests.svelte';
  import { myAccountText } from './en-portal';

  let { session }: { session: Session } = $props();

  const words = myAccountText.unconfirmed;
  const addresses = $derived(session.me.unconfirmed_emails ?? []);
  const requests = new Requests((error) => {
    const code = error instanceof ApiError ? error.code : undefined;
    if (code === 'NOT_FOUND') return words.deadLink;
    return code === 'CONFLICT' ? words.tooMany : errorMessage(error);
  });
  let sentTo = $state('');
  let isConfirmed = $state(false);

  async function openLink(): Promise<void> {
    const token = confirmationIn(location.hash);
    if (token === undefined) return;
    history.replaceState(history.state, '', location.pathname);
    isConfirmed = await requests.run(confirmEmail(session.api, token));
  }

  async function send(address: string): Promise<void> {
    sentTo = (await requests.create(() => requestEmailConfirmation(session.api, address))) ? address : '';
  }

  onMount(() => void openLink());
</script>

<svelte:window onhashchange={() => void openLink()} />

{#if addresses.length > 0 || isConfirmed || requests.error !== ''}
  <Card title={words.title} testid="unconfirmed-emails">
    {#if isConfirmed}
      <p role="status">{words.confirmed}</p>
      <div class="control-row"><button type="button" class="button small" onclick={signIn}>{words.signIn}</button></div>
    {:else if addresses.length > 0}
      <p>{session.me.sends_mail ? words.hint : words.noMail}</p>
      {#each addresses as address (address)}
        <div class="wrap-row">
          <strong class="break-anywhere" dir="ltr">{address}</strong>
          {#if session.me.sends_mail}
            <button
              type="button"
              class="button small"
              data-testid="send-confirmation"
              onclick={() => void send(address)}
            >
              {words.send}
            </button>
          {/if}
        </div>
      {/each}
      <p role="status">{sentTo && words.sent(sentTo)}</p>
    {/if}
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  </Card>
{/if}
