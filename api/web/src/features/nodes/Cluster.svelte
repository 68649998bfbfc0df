<script lang="ts">
  // The page where the operators of the cluster watch its nodes and relays, and drain a node.
  import { Nodes } from '@plenary/client';

  import Refreshed from '../../portal/administration/Refreshed.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import type { Session } from '../../portal/session';
  import Stats from '../../portal/Stats.svelte';
  import { clusterText as words } from './en-portal';
  import NodeCard from './NodeCard.svelte';
  import Relays from './Relays.svelte';

  let { session }: { session: Session } = $props();

  const nodes = $derived(new Nodes(session.api));
  let view: { refresh: () => Promise<void> } | undefined = $state();
</script>

<PageHeader title={words.title} description={words.intro} />
<Refreshed read={() => nodes.list()} everyMs={2000} bind:this={view}>
  {#snippet children(all)}
    {@const available = all.filter((node) => node.status === 'up' && node.drain === null)}
    <Stats
      items={[
        { label: words.available, value: words.countOf(available.length, all.length) },
        { label: words.connected, value: words.number(all.reduce((sum, node) => sum + node.people, 0)) },
        { label: words.highestLoad, value: words.percent(Math.max(0, ...all.map((node) => node.load_percent ?? 0))) },
      ]}
    />
    <div class="nodes">
      {#each all as node (node.id)}
        <NodeCard
          {node}
          {nodes}
          hasOthers={available.some(({ id }) => id !== node.id)}
          onchange={() => view?.refresh()}
        />
      {/each}
    </div>
    <Relays {nodes} {all} />
  {/snippet}
</Refreshed>

<style>
  .nodes {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(17rem, 100%), 1fr));
    gap: 0.75rem;
  }
</style>
