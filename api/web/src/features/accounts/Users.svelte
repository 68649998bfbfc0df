<script lang="ts">
  // The users of the administrator's organisation.
  import { type TenantUser, Users } from '@plenary/client';
  import { onMount } from 'svelte';

  import { sectionLink } from '../../portal/administration/links';
  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedTable from '../../portal/PagedTable.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import type { Session } from '../../portal/session';
  import { errorMessage } from '../../rest/errors';
  import { portalText } from '../../text/portal';
  import Icon from '../../ui/Icon.svelte';
  import { invitationsText, usersText as words } from './en-portal';
  import { isOutsider } from '../../portal/administration/outsiders';
  import { ADMIN, ownTypes, roleName, tenantTypes } from './roles';
  import UserActions from './UserActions.svelte';

  let { session }: { session: Session } = $props();

  /** The pause in typing after which the search starts. */
  const PAUSE_MS = 250;

  const columns = [words.columns.name, words.columns.email, words.columns.role, words.columns.signIn, ''];
  const initial = new URLSearchParams(location.search).get('q') ?? '';
  let typed = $state(initial);
  let search = $state(initial);
  let total = $state(0);
  let message = $state('');
  let error = $state('');

  const list = $derived.by(() => {
    const [users, wanted] = [new Users(session.api), search];
    return new Paged<TenantUser>(async (cursor) => {
      const page = await users.list(wanted, cursor);
      if (wanted === search) total = page.total;
      return { items: page.users, next: page.next_cursor };
    });
  });
  let defined = $state.raw<{ user_type: string }[]>([]);
  onMount(() => void tenantTypes(session.api).then((found) => (defined = found)));
  const types = $derived(ownTypes([...defined, ...list.items]));

  $effect(() => {
    const wanted = typed.trim();
    const timer = setTimeout(() => {
      search = wanted;
      history.replaceState(history.state, '', location.pathname + (wanted && `?q=${encodeURIComponent(wanted)}`));
    }, PAUSE_MS);
    return () => clearTimeout(timer);
  });

  function ondone(result: string): void {
    [message, error] = [result, ''];
    void list.reload();
  }

  function onerror(cause: unknown): void {
    [message, error] = ['', errorMessage(cause)];
  }
</script>

<PageHeader title={words.title} description={words.description}>
  <a class="button small" href={sectionLink('invitations')} data-testid="users-invite">{words.invitePeople}</a>
  <a class="button plain small" href={sectionLink('invitations', { dialog: 'import' })} data-testid="users-import">
    <Icon name="file" size={18} />{invitationsText.import.action}
  </a>
</PageHeader>
<Card testid="users">
  <label class="field">
    <span>{words.search}</span>
    <input type="search" maxlength="300" data-testid="search-users" bind:value={typed} oninput={() => (message = '')} />
  </label>
  <p class="quiet">{words.searchHint}</p>
  <p class:quiet={message === ''} role="status" data-testid="users-status">
    {message || (total > 0 ? words.count(total) : '')}
  </p>
  {#if error !== ''}<p class="error-text" role="alert">{error}</p>{/if}
  <PagedTable {list} label={words.title} {columns} key={(user) => user.user_id} testid="user-list">
    {#snippet empty()}
      {#if search === ''}
        <Empty icon="people" title={words.none} hint={words.noneHint} />
      {:else}
        <Empty icon="search" title={words.noMatch} hint={words.noMatchHint} />
      {/if}
    {/snippet}
    {#snippet row(user)}
      {@const name = user.name || (user.email ?? user.user_id)}
      <td>
        <span>
          <bdi>{name}</bdi>
          {#if user.user_id === session.me.user_id}<span class="badge">{words.you}</span>{/if}
          {#if user.is_disabled}<span class="badge danger">{words.disable.badge}</span>{/if}
          {#if user.linked_user_ids}<span class="badge">{words.linked}</span>{/if}
          {#if user.unconfirmed_emails ?? user.unconfirmed_name}<span class="badge warn">
              {words.confirm.badge}
            </span>{/if}
          {#if user.unverified && user.name}<span class="badge warn">{words.unverified}</span>{/if}
          {#if isOutsider(user) && user.user_id !== name}<small class="id quiet wrap-text" dir="ltr">
              {user.user_id}
            </small>{/if}
        </span>
      </td>
      <td>{user.email ?? portalText.portal.noValue}</td>
      <td>
        {#if isOutsider(user)}
          {portalText.portal.noValue}
        {:else}
          <span class="badge" class:warn={user.user_type === ADMIN}>{roleName(user.user_type)}</span>
        {/if}
      </td>
      <td class:quiet={user.sign_in === 'none'}>{words.signIn[user.sign_in]}</td>
      <td><UserActions {session} {user} {name} {types} {ondone} {onerror} /></td>
    {/snippet}
  </PagedTable>
</Card>

<style>
  .field {
    max-width: 28rem;
  }

  .id {
    display: block;
  }
</style>
