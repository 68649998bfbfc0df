<script lang="ts">
  // The page where administrators see the queues of background jobs, and retry them.
  import { isClusterAdministrator, Jobs } from '@plenary/client';

  import { administrationError } from '../../portal/administration/errors';
  import Refreshed from '../../portal/administration/Refreshed.svelte';
  import Card from '../../portal/Card.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import type { Session } from '../../portal/session';
  import Table from '../../portal/Table.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { portalText } from '../../text/portal';
  import { dateTime } from '../../text/time';
  import { clusterText } from '../nodes/en-portal';
  import { jobsText as words } from './en-portal';

  let { session }: { session: Session } = $props();

  const columns = [words.queue, words.waiting, words.retrying, words.failed, words.oldest, ''];
  const titles: Partial<Record<string, string>> = words.queues;
  const jobs = $derived(new Jobs(session.api));
  const scope = $derived({ all_tenants: isClusterAdministrator(session.me) });
  const requests = new Requests(administrationError);
  let view: { refresh: () => Promise<void> } | undefined = $state();
  let notice = $state('');

  const plain = (problem: string): string => problem.replaceAll('`', '');

  async function retry(queue: string): Promise<void> {
    notice = '';
    await jobs.retry({ queue, ...scope });
    notice = words.retried;
    await view?.refresh();
  }
</script>

{#snippet count(value: number, level: 'warn' | 'danger')}
  <td><span class={value > 0 ? ['badge', level] : []}>{clusterText.number(value)}</span></td>
{/snippet}

<PageHeader title={words.title} description={words.intro} />
{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
<Card testid="jobs">
  {#if scope.all_tenants}<p class="quiet">{words.allTenants}</p>{/if}
  <Refreshed read={() => jobs.list(scope)} everyMs={5000} bind:this={view}>
    {#snippet children(rows)}
      <Table label={words.title} {columns} {rows} key={(one) => one.queue}>
        {#snippet row(one)}
          {@const title = titles[one.queue] ?? one.queue}
          {@const causes = new Set([one, ...one.barred_nodes].flatMap(({ problem }) => problem ?? []))}
          <td>
            {title}
            {#each causes as cause (cause)}
              <p class="error-text" data-testid="cause"><bdi>{plain(cause)}</bdi></p>
              {#each one.barred_nodes.filter(({ problem }) => problem === cause) as { node_id: node } (node)}
                <p>{words.barred(String(node))}</p>
              {/each}
            {/each}
          </td>
          <td>{clusterText.number(one.waiting)}</td>
          {@render count(one.retrying, 'warn')}
          {@render count(one.failed, 'danger')}
          <td>{one.oldest_at === null ? portalText.portal.noValue : dateTime(one.oldest_at)}</td>
          <td>
            {#if one.waiting + one.failed > 0}
              <button
                type="button"
                class="button plain small"
                aria-label="{words.retryAll}: {title}"
                data-testid="retry-{one.queue}"
                onclick={() => void requests.create(() => retry(one.queue))}
              >
                {words.retryAll}
              </button>
            {/if}
          </td>
        {/snippet}
      </Table>
    {/snippet}
  </Refreshed>
  <p role="status">{notice}</p>
</Card>

<style>
  td p {
    font-weight: 400;
  }

  button {
    white-space: nowrap;
  }
</style>
