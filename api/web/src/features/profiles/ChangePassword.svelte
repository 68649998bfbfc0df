<script lang="ts">
  import { ApiError, changePassword } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import type { Session } from '../../portal/session';
  import { MIN_PASSWORD_LENGTH } from '../accounts/entering';
  import PasswordField from '../accounts/PasswordField.svelte';
  import { myAccountText as words } from './en-portal';
  import SettingsForm from './SettingsForm.svelte';

  let { session }: { session: Session } = $props();

  let current = $state('');
  let chosen = $state('');

  const explain = (error: unknown): string | undefined =>
    error instanceof ApiError && error.code === 'INVALID_CREDENTIALS' ? words.wrongPassword : undefined;

  async function save(): Promise<void> {
    await changePassword(session.api, current, chosen);
    current = chosen = '';
  }
</script>

<Card title={words.password} description={words.passwordHint} testid="change-password">
  <SettingsForm
    {save}
    {explain}
    button={{ label: words.changePassword, testid: 'save-password' }}
    confirmation={{ text: words.passwordChanged, testid: 'password-changed' }}
  >
    <!-- Tells password managers whose password this is. -->
    <input hidden readonly type="email" autocomplete="username" value={session.me.email} />
    <div class="pair">
      <PasswordField bind:value={current} label={words.currentPassword} testid="current-password" />
      <PasswordField bind:value={chosen} label={words.newPassword(MIN_PASSWORD_LENGTH)} isNew testid="new-password" />
    </div>
  </SettingsForm>
</Card>
