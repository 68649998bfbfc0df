<script lang="ts">
  // Invites one person, and shows their link.
  import { ApiError, type CreatedInvitation, type Invitations } from '@plenary/client';

  import ActionDialog from '../../portal/ActionDialog.svelte';
  import { dateTime } from '../../text/time';
  import { invitationsText, usersText } from './en-portal';
  import LinkDialog from './LinkDialog.svelte';
  import RoleField from './RoleField.svelte';

  interface Props {
    invitations: Invitations;
    /** The user types to offer. */
    types: readonly string[];
    oninvited: () => void;
    onclose: () => void;
  }

  let { invitations, types, oninvited, onclose }: Props = $props();

  const words = invitationsText.invite;
  const EXPLANATIONS: Partial<Record<string, string>> = { EMAIL_TAKEN: words.taken, VALIDATION_FAILED: words.invalid };
  let email = $state('');
  let name = $state('');
  let userType = $state<string | null>(null);
  let created = $state.raw<CreatedInvitation | undefined>();

  async function invite(): Promise<void> {
    created = await invitations.create({ email, name, userType, sendsEmail: true });
    oninvited();
  }
</script>

{#if created}
  {@const delivery = words[created.is_mailed ? 'mailed' : 'notMailed'](created.email ?? email)}
  <LinkDialog
    title={words.created}
    hint="{delivery} {words.hint(dateTime(created.expires_at))}"
    link={created.link}
    {onclose}
  />
{:else}
  <ActionDialog
    title={words.action}
    name="invite"
    choices={[{ label: words.submit, testid: 'confirm-invite', run: invite }]}
    dismiss={usersText.cancel}
    staysOpen
    explain={(error) => (error instanceof ApiError ? EXPLANATIONS[error.code] : undefined)}
    {onclose}
  >
    <label class="field">
      <span>{usersText.columns.email}</span>
      <!-- svelte-ignore a11y_autofocus -->
      <input required autofocus inputmode="email" autocomplete="off" data-testid="invite-email" bind:value={email} />
    </label>
    <label class="field">
      <span>{words.name}</span>
      <input maxlength="100" autocomplete="off" data-testid="invite-name" bind:value={name} />
    </label>
    <RoleField known={types} bind:value={userType} />
  </ActionDialog>
{/if}
