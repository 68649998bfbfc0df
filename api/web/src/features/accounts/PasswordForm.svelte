<script lang="ts">
  // Signs in with an email and a password, or creates an account from an invitation.
  import { type Api, ApiError, invitedPerson, type Organisation } from '@plenary/client';
  import { onMount } from 'svelte';

  import { ignoreFailedRequest } from '../../rest/errors';
  import { ROOT } from '../../rest/link';
  import { loadPrefs } from '../../storage/prefs';
  import { text } from '../../text';
  import { ldapText, signInText as words } from './en-portal';
  import { enter, failureMessage, MIN_PASSWORD_LENGTH } from './entering';
  import PasswordField from './PasswordField.svelte';

  interface Props {
    api: Api;
    invitation: string | undefined;
    /** The path to open afterwards. */
    next: string;
    /** There is no other way to sign in. */
    isPrimary: boolean;
    /** The name of the LDAP server, whose users may have no email address. */
    ldap: string | undefined;
  }

  let { api, invitation, next, isPrimary, ldap }: Props = $props();

  let name = $state(loadPrefs().name);
  /** The policy doesn't let the invited role choose a name. */
  let keepsName = $state(false);
  let email = $state('');
  let password = $state('');
  let busy = $state(false);
  let error = $state('');
  let form: HTMLFormElement | undefined = $state();

  /** The organisations in which the email and password are valid. */
  let organisations = $state.raw<Organisation[]>([]);

  onMount(async () => {
    if (isPrimary) form?.querySelector('input')?.focus();
    if (invitation === undefined) return;
    const suggested = name;
    // If the invitation is no longer valid, submitting the form says so.
    const person = await invitedPerson(api, invitation).catch(ignoreFailedRequest);
    keepsName = person?.keeps_name === true;
    if (name === suggested || keepsName) name = person?.name ?? name;
    email ||= person?.email ?? '';
  });

  function submit(event: SubmitEvent): void {
    event.preventDefault();
    void signIn(new URLSearchParams(location.search).get('campus_id'));
  }

  async function signIn(tenant: string | null): Promise<void> {
    busy = true;
    error = '';
    organisations = [];
    try {
      if (invitation === undefined) await api.signIn(email, password, tenant);
      else await api.acceptInvitation(invitation, name.trim(), email, password);
      await enter(next);
    } catch (cause) {
      busy = false;
      if (cause instanceof ApiError && cause.organisations.length > 0) organisations = cause.organisations;
      else error = explain(cause);
    }
  }

  function explain(cause: unknown): string {
    const isWrong = cause instanceof ApiError && cause.code === 'INVALID_CREDENTIALS';
    return isWrong && ldap !== undefined ? ldapText.wrong : failureMessage(cause);
  }
</script>

<form class="stack" bind:this={form} onsubmit={submit}>
  {#if ldap !== undefined}<p class="quiet">{ldapText.hint(ldap)}</p>{/if}
  {#if invitation !== undefined}
    <label class="field">
      <span>{text.profile.name}</span>
      <input
        bind:value={name}
        name="name"
        autocomplete="name"
        required
        maxlength="80"
        readonly={keepsName}
        placeholder={text.profile.namePlaceholder}
        data-testid="name"
      />
    </label>
  {/if}
  <label class="field">
    <span>{ldap === undefined ? words.email : ldapText.username}</span>
    <input
      bind:value={email}
      type={ldap === undefined ? 'email' : 'text'}
      autocapitalize="none"
      spellcheck="false"
      name="email"
      autocomplete="username"
      required
      maxlength="254"
      data-testid="email"
    />
  </label>
  <PasswordField
    bind:value={password}
    label={invitation === undefined ? words.password : words.newPassword(MIN_PASSWORD_LENGTH)}
    isNew={invitation !== undefined}
  />
  <button class="button" class:plain={!isPrimary} disabled={busy} data-testid="submit">
    {invitation === undefined ? words.submitSignIn : words.submitCreate}
  </button>
  {#if organisations.length > 0}
    <div class="organisations" role="group" aria-labelledby="choose-organisation" data-testid="organisations">
      <p id="choose-organisation" role="alert">{words.chooseOrganisation}</p>
      {#each organisations as { id, name: nameThere } (id)}
        <button type="button" onclick={() => void signIn(id)}><strong>{id}</strong><span>{nameThere}</span></button>
      {/each}
    </div>
  {/if}
  {#if error !== ''}<p class="error-text" role="alert" data-testid="error">{error}</p>{/if}
  {#if invitation === undefined}<a href="{ROOT}reset" data-testid="forgot-password">{words.forgot}</a>{/if}
</form>

<style>
  a {
    justify-self: center;
  }

  input:read-only {
    background: var(--sunken);
  }

  .organisations {
    display: grid;
    gap: 0.6rem;
  }

  .organisations button {
    display: flex;
    flex-wrap: wrap;
    gap: 0.2rem 0.8rem;
    align-items: baseline;
    justify-content: space-between;
    min-height: 44px;
    padding: 0.5rem 0.9rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-s);
    background: var(--surface);
    color: inherit;
  }

  .organisations button:hover {
    background: var(--sunken);
  }
</style>
