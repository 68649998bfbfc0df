<script lang="ts">
  // The administration's list of the tenant's running streams.
  import { type ListedStream, TenantStreams } from '@plenary/client';

  import ActionDialog from '../../portal/ActionDialog.svelte';
  import { administrationError } from '../../portal/administration/errors';
  import { meetingLink } from '../../portal/administration/links';
  import Refreshed from '../../portal/administration/Refreshed.svelte';
  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import type { Session } from '../../portal/session';
  import Table from '../../portal/Table.svelte';
  import { portalText } from '../../text/portal';
  import { dateTime } from '../../text/time';
  import { allStreamsText as words } from './en-portal';

  type Action = 'stop' | 'revokeLink';

  let { session }: { session: Session } = $props();

  const columns = [words.meeting, words.startedBy, words.destinations, ''];
  const streams = $derived(new TenantStreams(session.api));
  let view: { refresh: () => Promise<void> } | undefined = $state();
  let asked = $state.raw<{ action: Action; stream: ListedStream } | undefined>();

  async function run(): Promise<void> {
    if (asked) await streams[asked.action](asked.stream.meeting_id);
    await view?.refresh();
  }
</script>

{#snippet button(action: Action, stream: ListedStream, testid: string)}
  <button type="button" class="button plain small" data-testid={testid} onclick={() => (asked = { action, stream })}>
    {words[action]}
  </button>
{/snippet}

<PageHeader title={words.title} description={words.intro} />
<Card testid="all-streams">
  <Refreshed read={() => streams.list()} everyMs={5000} bind:this={view}>
    {#snippet children(rows)}
      {#if rows.length === 0}
        <Empty icon="globe" title={words.none} />
      {:else}
        <Table label={words.title} {columns} {rows} key={(one) => one.meeting_id}>
          {#snippet row(one)}
            <td><a href={meetingLink(one.meeting_id)}>{one.meeting_name}</a></td>
            <td>
              <div>
                <bdi>{one.started_by_name || portalText.portal.noValue}</bdi>
                <p class="quiet">{dateTime(one.started_at)}</p>
              </div>
            </td>
            <td>{[...(one.has_link ? [words.link] : []), ...one.targets].join(', ') || portalText.portal.noValue}</td>
            <td>
              <div class="control-row">
                {#if one.has_link}{@render button('revokeLink', one, 'revoke-watch-link')}{/if}
                {@render button('stop', one, 'stop-stream')}
              </div>
            </td>
          {/snippet}
        </Table>
      {/if}
    {/snippet}
  </Refreshed>
</Card>

{#if asked}
  <ActionDialog
    title={asked.stream.meeting_name}
    name="stream"
    choices={[{ label: words[asked.action], testid: 'confirm-stream', isSevere: true, run }]}
    dismiss={portalText.administration.cancel}
    explain={administrationError}
    onclose={() => (asked = undefined)}
  >
    <p>{asked.action === 'stop' ? words.stopEffect : words.revokeEffect}</p>
  </ActionDialog>
{/if}
