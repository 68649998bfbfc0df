<script lang="ts">
  // The public page of a meeting that requires a registration. It also confirms one, from the link in an email.
  import { type Api, ApiError, type ConfirmedRegistration, type MeetingPreview } from '@plenary/client';
  import { onMount } from 'svelte';

  import { errorMessage } from '../../rest/errors';
  import { linkTo, signInLink } from '../../rest/link';
  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import Message from '../../ui/Message.svelte';
  import MeetingFacts from '../meetings/MeetingFacts.svelte';
  import { forgetConfirmation, isPending, markPending } from './confirmation';
  import { registrationsText as words } from './en-portal';

  /** `confirmation` is the token from a confirmation link. */
  let {
    api,
    meeting,
    preview,
    confirmation,
  }: { api: Api; meeting: string; preview: MeetingPreview | undefined; confirmation: string | undefined } = $props();

  const requests = new Requests((error) =>
    error instanceof ApiError && error.code === 'INVITATION_NOT_FOUND' ? words.expired : errorMessage(error),
  );
  const link = $derived(linkTo(location.origin, meeting));
  let [name, email] = $state(['', '']);
  let isSent = $state(false);
  let result = $state.raw<ConfirmedRegistration | undefined>();

  async function register(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    isSent = await requests.create(
      async () => void (await api.inMeeting(meeting, 'POST', 'registrations', { name, email })),
    );
  }

  /** It takes a click, because mail servers open the links in incoming emails. */
  async function confirm(): Promise<void> {
    result = await api.inMeeting(meeting, 'POST', 'registrations/confirm', { token: confirmation });
    if (result.status === 'pending') markPending(meeting);
    else forgetConfirmation(meeting);
  }

  onMount(() => {
    if (isPending(meeting)) void requests.create(confirm);
  });
</script>

{#snippet failure()}
  {#if requests.error !== ''}<p class="wide error-text" role="alert">{requests.error}</p>{/if}
{/snippet}

{#if result}
  {@const { status, invitation } = result}
  <Message title={words.results[status]} details={words.resultHints[status]}>
    {#if status === 'approved'}
      <a
        class="button"
        href={invitation === null ? signInLink() : `${link}#invitation=${invitation}`}
        data-testid="registered"
      >
        {invitation === null ? text.landing.signIn : words.open}
      </a>
    {/if}
  </Message>
{:else if confirmation !== undefined}
  <Message title={words.confirmTitle} details={preview?.name ?? ''}>
    <button class="button" data-testid="confirm-registration" onclick={() => void requests.create(confirm)}>
      {words.confirm}
    </button>
    {#if requests.error !== ''}
      <a class="button plain" href={link} onclick={() => forgetConfirmation(meeting)}>{words.register}</a>
    {/if}
    {@render failure()}
  </Message>
{:else if isSent}
  <Message title={words.sent} details={words.sentHint(email)}>
    <button class="button plain" data-testid="other-address" onclick={() => (isSent = false)}>
      {words.otherAddress}
    </button>
  </Message>
{:else if preview?.registration}
  {@const { is_open: isOpen, needs_approval: needsApproval, description } = preview.registration}
  <Message title={preview.name ?? ''} details={isOpen ? '' : errorMessage({ code: 'REGISTRATION_CLOSED' })}>
    <div class="details loose-stack" data-testid="registration">
      <div><MeetingFacts {preview} /></div>
      {#if description !== ''}<p class="description wrap-text" dir="auto">{description}</p>{/if}
      {#if isOpen}
        <form class="loose-stack" onsubmit={(event) => void register(event)}>
          <label class="field">
            <span>{words.name}</span>
            <input
              class="text-input"
              dir="auto"
              autocomplete="name"
              maxlength="100"
              required
              bind:value={name}
              data-testid="registration-name"
            />
          </label>
          <label class="field">
            <span>{words.email}</span>
            <!-- The type `email` would refuse international addresses. -->
            <input
              class="text-input"
              dir="ltr"
              inputmode="email"
              autocomplete="email"
              autocapitalize="off"
              required
              bind:value={email}
              data-testid="registration-email"
            />
          </label>
          <p class="quiet">{words.privacy} {needsApproval ? words.needsApproval : ''}</p>
          <button class="button" data-testid="register">{words.register}</button>
          {@render failure()}
          <p class="quiet">{words.again}</p>
        </form>
      {/if}
      {#if !preview.signedIn}<a href={signInLink()}>{text.landing.signIn}</a>{/if}
    </div>
  </Message>
{/if}

<style>
  .wide {
    inline-size: 100%;
  }

  .details {
    inline-size: min(28rem, 100vw - 2.5rem);
    text-align: start;
  }

  .description {
    white-space: pre-line;
  }
</style>
