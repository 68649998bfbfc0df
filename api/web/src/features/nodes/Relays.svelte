<script lang="ts">
  // The relays between the nodes, those with problems first.
  import type { ClusterNode, Nodes, Relay } from '@plenary/client';

  import FirstItems from '../../portal/administration/FirstItems.svelte';
  import Refreshed from '../../portal/administration/Refreshed.svelte';
  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import Table from '../../portal/Table.svelte';
  import { portalText } from '../../text/portal';
  import { clusterText as words } from './en-portal';

  let { nodes, all }: { nodes: Nodes; all: readonly ClusterNode[] } = $props();

  const { noValue } = portalText.portal;
  const columns = [words.relay, words.status, words.publishers, words.roundTrip, words.loss];
  /** In the order of the list. */
  const COLOURS = { down: 'danger', lossy: 'warn', full: 'warn', unknown: '', up: 'good' };

  /** During an upgrade, a node of release 0.6.0 may respond, which sends no condition. */
  const conditionOf = (relay: Partial<Relay>): Relay['condition'] => relay.condition ?? 'unknown';
  const rank = (relay: Relay): number => Object.keys(COLOURS).indexOf(conditionOf(relay));
  const read = async (): Promise<Relay[]> => (await nodes.relays()).sort((one, other) => rank(one) - rank(other));
</script>

<Card title={words.relays} description={words.relaysHint} testid="relays">
  <!-- The nodes measure their links every five seconds. -->
  <Refreshed {read} everyMs={5000}>
    {#snippet children(items)}
      {#if items.length === 0}
        <Empty icon="server" title={words.noRelays} hint={all.length === 1 ? words.oneNode : ''} />
      {:else}
        <FirstItems {items}>
          {#snippet children(rows)}
            <Table label={words.relays} {columns} {rows}>
              {#snippet row(relay)}
                {@const condition = conditionOf(relay)}
                <td>{words.fromTo(relay.from_node_id, relay.to_node_id)}</td>
                <td><span class="badge {COLOURS[condition]}">{words.conditions[condition]}</span></td>
                <td>{words.number(relay.publishers)}</td>
                <td>{relay.round_trip_ms === null ? noValue : words.milliseconds(relay.round_trip_ms)}</td>
                <td>{relay.loss_percent === null ? noValue : words.percent(relay.loss_percent)}</td>
              {/snippet}
            </Table>
          {/snippet}
        </FirstItems>
      {/if}
    {/snippet}
  </Refreshed>
</Card>
