<script lang="ts">
  import { ApiError, changePassword } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import type { Session } from '../../portal/session';
  import { Requests } from '../../rest/requests.svelte';
  import { failureMessage, MIN_PASSWORD_LENGTH } from '../accounts/entering';
  import PasswordField from '../accounts/PasswordField.svelte';
  import { myAccountText as words } from './en-portal';

  let { session }: { session: Session } = $props();

  const requests = new Requests((error) =>
    error instanceof ApiError && error.code === 'INVALID_CREDENTIALS' ? words.wrongPassword : failureMessage(error),
  );
  let current = $state('');
  let chosen = $state('');
  let isChanged = $state(false);

  async function submit(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    isChanged = await requests.create(() => changePassword(session.api, current, chosen));
    if (isChanged) current = chosen = '';
  }
</script>

<Card title={words.password} description={words.passwordHint} testid="change-password">
  <form class="stack" onsubmit={submit} oninput={() => (isChanged = false)}>
    <!-- Tells password managers whose password this is. -->
    <input hidden readonly type="email" autocomplete="username" value={session.me.email} />
    <div class="pair">
      <PasswordField bind:value={current} label={words.currentPassword} testid="current-password" />
      <PasswordField bind:value={chosen} label={words.newPassword(MIN_PASSWORD_LENGTH)} isNew testid="new-password" />
    </div>
    <div class="button-row">
      <button class="button small" data-testid="save-password">{words.changePassword}</button>
      <p role="status" data-testid="password-changed">{isChanged ? words.passwordChanged : ''}</p>
    </div>
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  </form>
</Card>

<style>
  .pair {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(18rem, 100%), 1fr));
    gap: 1rem 0.75rem;
  }

  .button-row {
    gap: 0.8rem;
    align-items: center;
  }
</style>
