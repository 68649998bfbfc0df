<script lang="ts">
  // The page where administrators see the tenant's emails, and send those that are stuck.
  import { MailOutbox, type OutboxEntry } from '@plenary/client';

  import { administrationError } from '../../portal/administration/errors';
  import { sectionLink } from '../../portal/administration/links';
  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedTable from '../../portal/PagedTable.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { Query } from '../../portal/query.svelte';
  import type { Session } from '../../portal/session';
  import Tabs from '../../portal/Tabs.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { formatted } from '../../text/time';
  import EmailDialog from './EmailDialog.svelte';
  import { outboxText as words } from './en-portal';

  let { session }: { session: Session } = $props();

  const { title } = words;
  const STATUSES = ['waiting', 'failed', 'sent'] as const;
  /** How long the leader usually needs to try the emails. */
  const ATTEMPT_MS = 3000;
  const status = new Query().oneOf('status', STATUSES);
  const tabs = [
    { href: sectionLink('outbox'), label: words.all, isCurrent: status === undefined },
    ...STATUSES.map((one) => ({
      href: sectionLink('outbox', { status: one }),
      label: words.statuses[one],
      isCurrent: one === status,
    })),
  ];
  const columns = [words.email, words.created, words.status, ''];
  const outbox = $derived(new MailOutbox(session.api));
  const list = $derived(new Paged((cursor) => outbox.list({ status, cursor, limit: 25 })));
  const sendsMail = $derived(session.me.sends_mail);
  const requests = new Requests(administrationError);

  let opened = $state.raw<OutboxEntry | undefined>();
  let notice = $state('');

  const when = (at: string): string => formatted(at, { dateStyle: 'medium', timeStyle: 'short' });

  async function retry(emails?: string[]): Promise<void> {
    notice = words.sending(await outbox.retry(emails));
    await list.reload();
    setTimeout(() => void list.reload().then(() => (notice = '')), ATTEMPT_MS);
  }
</script>

<PageHeader {title} description={words.intro}>
  {#if sendsMail && list.items.some((one) => one.status === 'waiting')}
    <button type="button" class="button" data-testid="retry-all" onclick={() => void requests.create(() => retry())}>
      {words.retryAll}
    </button>
  {/if}
</PageHeader>
{#if !sendsMail}<p class="warning warn-colours" data-testid="no-mail-server">{words.noServer}</p>{/if}
{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
<Card>
  <div>
    <Tabs label={words.status} {tabs} />
    <p class="notice" role="status">{notice}</p>
  </div>
  <PagedTable {list} label={title} {columns} key={({ id }) => id} testid="outbox">
    {#snippet empty()}
      <Empty icon="mail" title={words.none[status ?? 'all']} hint={status === undefined ? words.noneHint : ''} />
    {/snippet}
    {#snippet row(one)}
      <td>
        {one.mail?.subject ?? words.withoutContent}
        {#if one.mail}<small class="quiet">{words.to(one.mail.to)}</small>{/if}
      </td>
      <td>{when(one.created_at)}</td>
      <td>
        <span
          class="badge"
          class:good={one.status === 'sent'}
          class:warn={one.status === 'waiting'}
          class:danger={one.status === 'failed'}
        >
          {words.statuses[one.status]}
        </span>
        {#if one.status !== 'sent' && one.error !== null}
          <small class="quiet">{words.reason(one.error)}</small>
          {#if one.next_attempt_at}<small class="quiet">{words.next(when(one.next_attempt_at))}</small>{/if}
        {/if}
      </td>
      <td>
        <div class="actions">
          {#if sendsMail && one.status !== 'sent'}
            <button
              type="button"
              class="button plain small"
              data-testid="retry-email"
              onclick={() => void requests.create(() => retry([one.id]))}
            >
              {words.retry}
            </button>
          {/if}
          {#if one.mail}
            <button type="button" class="button plain small" data-testid="open-email" onclick={() => (opened = one)}>
              {words.open}
            </button>
          {/if}
        </div>
      </td>
    {/snippet}
  </PagedTable>
</Card>
{#if opened?.mail}<EmailDialog email={opened.mail} onclose={() => (opened = undefined)} />{/if}

<style>
  small {
    display: block;
    font-weight: 400;
    overflow-wrap: anywhere;
  }

  .actions {
    display: inline-flex;
    gap: 0.5rem;
    white-space: nowrap;
  }

  .notice:not(:empty) {
    margin-top: 1rem;
  }

  .warning {
    padding: 0.75rem 1rem;
    border-radius: var(--radius-m);
  }
</style>
