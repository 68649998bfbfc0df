<script lang="ts">
  // Sets a new password with a reset link, and signs in.
  import { Api, ApiError, checkResetLink, resetPassword } from '@plenary/client';
  import { onMount } from 'svelte';

  import Failure from '../../portal/Failure.svelte';
  import Loading from '../../portal/Loading.svelte';
  import { ROOT } from '../../rest/link';
  import { Requests } from '../../rest/requests.svelte';
  import { enter, failureMessage, MIN_PASSWORD_LENGTH, rememberDestination } from '../accounts/entering';
  import PasswordField from '../accounts/PasswordField.svelte';
  import SignInFrame from '../accounts/SignInFrame.svelte';
  import { myAccountText, resetText as words } from './en-portal';

  let { token }: { token: string } = $props();

  const api = new Api(ROOT);
  const requests = new Requests(failureMessage);
  let email = $state<string | undefined>();
  let password = $state('');
  /** Why the link could not be checked. */
  let error = $state.raw<unknown>();
  const isDead = $derived(error instanceof ApiError && error.code === 'INVALID_RESET_LINK');

  onMount(async () => {
    try {
      ({ email } = await checkResetLink(api, token));
    } catch (cause) {
      error = cause;
    }
  });

  function submit(event: SubmitEvent): void {
    event.preventDefault();
    void requests.create(async () => {
      await resetPassword(api, token, password);
      await enter(rememberDestination(new URLSearchParams()) ?? '/');
    });
  }
</script>

<SignInFrame
  title={isDead ? words.deadTitle : words.chooseTitle}
  description={email === undefined ? undefined : words.chooseFor(email)}
  back={{ href: `${ROOT}login`, label: words.back }}
>
  {#if email !== undefined}
    <form
      class="stack"
      onsubmit={submit}
      {@attach (form) => form.querySelector<HTMLElement>('[type=password]')?.focus()}
    >
      <!-- Tells password managers whose password this is. -->
      <input hidden readonly type="email" autocomplete="username" value={email} />
      <PasswordField bind:value={password} label={myAccountText.newPassword(MIN_PASSWORD_LENGTH)} isNew />
      <button class="button" data-testid="submit">{words.save}</button>
      {#if requests.error !== ''}<p class="error-text" role="alert" data-testid="error">{requests.error}</p>{/if}
    </form>
  {:else if isDead}
    <p role="alert" data-testid="error">{failureMessage(error)}</p>
    <a class="button" href="{ROOT}reset">{words.requestAgain}</a>
  {:else if error !== undefined}
    <Failure {error} onretry={() => location.reload()} />
  {:else}
    <Loading />
  {/if}
</SignInFrame>
