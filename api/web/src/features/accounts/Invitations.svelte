<script lang="ts">
  // The open invitations of the administrator's organisation.
  import { type Invitation, Invitations } from '@plenary/client';
  import { onMount } from 'svelte';

  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { Query } from '../../portal/query.svelte';
  import type { Session } from '../../portal/session';
  import Table from '../../portal/Table.svelte';
  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { folded } from '../../search/folding';
  import { portalText } from '../../text/portal';
  import { date } from '../../text/time';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { invitationsText as words, usersText } from './en-portal';
  import ImportDialog from './ImportDialog.svelte';
  import InviteDialog from './InviteDialog.svelte';
  import { ADMIN, ownTypes, roleName, tenantTypes } from './roles';

  let { session }: { session: Session } = $props();

  /** The number of rows that are added at a time. The server sends all invitations at once. */
  const STEP = 50;

  const { name, email, role } = usersText.columns;
  const requests = new Requests(errorMessage);
  // The session never changes during the life of a page.
  // svelte-ignore state_referenced_locally
  const invitations = new Invitations(session.api);
  const list = new Paged(async () => ({ items: (await invitations.list()).sort(newestFirst), next: undefined }));
  const query = new Query();
  let dialog = $state(query.oneOf('dialog', ['invite', 'import']));
  // A reload must not open the dialog again.
  query.set({ dialog: '' });
  let search = $state('');
  let shown = $state(STEP);
  let message = $state('');
  let defined = $state.raw<{ user_type: string }[]>([]);
  onMount(() => void tenantTypes(session.api).then((found) => (defined = found)));

  const matching = $derived.by(() => {
    const wanted = folded(search).split(' ');
    const textOf = (one: Invitation): string => folded([one.name, one.email, roleName(one.user_type)].join(' '));
    return search === '' ? list.items : list.items.filter((one) => wanted.every((word) => textOf(one).includes(word)));
  });

  /** The people of one import have the same time. */
  function newestFirst(one: Invitation, other: Invitation): number {
    return Date.parse(other.created_at) - Date.parse(one.created_at) || nameOf(one).localeCompare(nameOf(other));
  }

  function nameOf(invitation: Invitation): string {
    return invitation.name ?? invitation.email ?? words.anyAddress;
  }

  async function revoke(invitation: Invitation): Promise<void> {
    await invitations.revoke(invitation.id);
    message = words.revoked(nameOf(invitation));
    await list.reload();
  }

  const oninvited = (): void => void list.reload();
  const onclose = (): void => (dialog = undefined);
</script>

<PageHeader title={words.title} description={words.description}>
  <button type="button" class="button small" data-testid="invite-user" onclick={() => (dialog = 'invite')}>
    <Icon name="plus" size={18} />{words.invite.action}
  </button>
  <button type="button" class="button plain small" data-testid="import-users" onclick={() => (dialog = 'import')}>
    <Icon name="file" size={18} />{words.import.action}
  </button>
</PageHeader>
<Card testid="invitations">
  {#if list.items.length > 0}
    <label class="field">
      <span>{words.search}</span>
      <input type="search" data-testid="search-invitations" bind:value={search} oninput={() => (message = '')} />
    </label>
  {/if}
  <p class:quiet={message === ''} role="status">
    {message || (matching.length > 0 ? usersText.count(matching.length) : '')}
  </p>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  <PagedView {list}>
    {#snippet empty()}<Empty icon="mail" title={words.none} hint={words.noneHint} />{/snippet}
    {#if matching.length === 0}
      <Empty icon="search" title={words.noMatch} />
    {:else}
      <Table
        label={words.title}
        columns={[email, name, role, words.expires, '']}
        rows={matching.slice(0, shown)}
        key={({ id }) => id}
        testid="invitation-list"
      >
        {#snippet row(invitation)}
          <td>{invitation.email ?? words.anyAddress}</td>
          <td>{invitation.name ?? portalText.portal.noValue}</td>
          <td>
            <span class="badge" class:warn={invitation.user_type === ADMIN}>{roleName(invitation.user_type)}</span>
          </td>
          <td>{date(invitation.expires_at)}</td>
          <td>
            <ConfirmButton
              label={words.revoke}
              question={words.revokeQuestion}
              confirm={words.revoke}
              testid="revoke-invitation"
              confirmtestid="confirm-revoke"
              onconfirm={() => void requests.run(revoke(invitation))}
            />
          </td>
        {/snippet}
      </Table>
    {/if}
    {#if matching.length > shown}
      <button type="button" class="button plain small" onclick={() => (shown += STEP)}>
        {portalText.portal.showMore}
      </button>
    {/if}
  </PagedView>
</Card>

{#if dialog === 'invite'}
  <InviteDialog {invitations} types={ownTypes([...defined, ...list.items])} {oninvited} {onclose} />
{:else if dialog === 'import'}
  <ImportDialog {invitations} {oninvited} {onclose} />
{/if}

<style>
  .field {
    max-width: 28rem;
  }
</style>
