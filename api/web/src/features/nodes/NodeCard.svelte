<script lang="ts">
  // One node, with the button that drains it or stops the drain.
  import type { ClusterNode, Nodes } from '@plenary/client';

  import { administrationError } from '../../portal/administration/errors';
  import Meter from '../../portal/administration/Meter.svelte';
  import Card from '../../portal/Card.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { time } from '../../text/time';
  import DrainDialog from './DrainDialog.svelte';
  import { clusterText as words } from './en-portal';

  interface Props {
    node: ClusterNode;
    nodes: Nodes;
    /** Another node could take over. */
    hasOthers: boolean;
    onchange: () => Promise<void> | undefined;
  }

  let { node, nodes, hasOthers, onchange }: Props = $props();

  const requests = new Requests(administrationError);
  let isAsking = $state(false);
  /** The people at the start of the drain, as far as this page has seen it. */
  let before = $state(0);

  $effect.pre(() => {
    if (node.drain === null || node.people > before) before = node.people;
  });

  const draining = $derived(node.people === 0 ? 'drained' : 'draining');
  const status = $derived(node.status === 'up' && node.drain !== null ? draining : node.status);
  const COLOURS = { up: 'good', down: 'danger', draining: 'warn', drained: 'warn' };

  function change(send: () => Promise<void>): void {
    isAsking = false;
    void requests.create(() => send().then(onchange));
  }
</script>

<Card title={words.node(node.id)} description={node.host} testid="node">
  {#snippet actions()}
    <span class="badge {COLOURS[status]}" data-testid="node-status">{words.statuses[status]}</span>
  {/snippet}
  <dl>
    <dt class="quiet">{words.role}</dt>
    <dd>{words.roles[node.role]}</dd>
    <dt class="quiet">{words.zone}</dt>
    <dd>{node.zone || words.noZone}</dd>
    <dt class="quiet">{words.version}</dt>
    <dd>{node.version}</dd>
    <dt class="quiet">{words.people}</dt>
    <dd>{words.number(node.people)}</dd>
    <dt class="quiet">{words.load}</dt>
    <dd>
      {#if node.load_percent === null}
        {words.unknown}
      {:else}
        <Meter label={words.load} text={words.percent(node.load_percent)} value={node.load_percent} max={100} />
      {/if}
    </dd>
  </dl>
  {#if status === 'down'}
    <p>{words.downHint}</p>
  {:else}
    {#if node.drain !== null}
      <div>
        <progress aria-label={words.progress} max={before || 1} value={(before || 1) - node.people}></progress>
        <p role="status">{node.people === 0 ? words.drainedHint : words.moving(node.people, time(node.drain.until))}</p>
      </div>
    {/if}
    {#if node.drain !== null || hasOthers}
      <!-- One button for both actions, so that it keeps the focus. -->
      <button
        type="button"
        class="button plain small"
        data-testid={node.drain === null ? 'drain' : 'undrain'}
        onclick={() => (node.drain === null ? (isAsking = true) : change(() => nodes.undrain(node.id)))}
      >
        {node.drain === null ? words.drain(node.id) : words.undrain}
      </button>
    {:else}
      <p class="quiet">{words.lastNode}</p>
    {/if}
  {/if}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</Card>
{#if isAsking}
  <DrainDialog
    {node}
    ondrain={(seconds) => change(() => nodes.drain(node.id, seconds))}
    onclose={() => (isAsking = false)}
  />
{/if}

<style>
  dl {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: 0.2rem 1.25rem;
    margin: 0;
    font-size: 0.94rem;
  }

  dd {
    margin: 0;
    overflow-wrap: anywhere;
  }

  p {
    font-size: 0.9rem;
  }

  progress {
    width: 100%;
    accent-color: var(--accent);
  }
</style>
