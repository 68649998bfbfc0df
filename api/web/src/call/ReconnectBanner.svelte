<script lang="ts">
  import type { QueuePlace } from '@plenary/client';

  import { text } from '../text';

  interface Props {
    /** Why there is no media connection. */
    mediaError: string | undefined;
    queue: QueuePlace | undefined;
    onreconnect: () => void;
  }

  let { mediaError, queue, onreconnect }: Props = $props();
</script>

<div class="banner" role="alert" data-testid="reconnecting">
  <span class="dot" aria-hidden="true"></span>
  {#if mediaError !== undefined}
    <p><strong>{text.connection.noMedia}</strong> {mediaError}</p>
  {:else if queue}
    <p data-testid="queued">
      <strong>{text.queue.busy}</strong>
      {text.connection.reconnecting}
      {#if queue.ahead}<span aria-live="off">{text.queue.ahead(queue.ahead)}</span>{/if}
    </p>
  {:else}
    <p><strong>{text.connection.lost}</strong> {text.connection.reconnecting}</p>
  {/if}
  {#if mediaError === undefined && !queue}
    <button type="button" class="primary" data-testid="reconnect-now" onclick={onreconnect}>
      {text.connection.reconnectNow}
    </button>
  {/if}
</div>

<style>
  .banner {
    /* Delay the banner, because most failovers finish before anyone could read it. */
    animation: appear 0s 0.7s backwards;
  }

  @keyframes appear {
    from {
      visibility: hidden;
      max-height: 0;
      min-height: 0;
      margin: 0 auto;
      padding-block: 0;
      border-width: 0;
    }
  }

  .dot {
    width: 10px;
    height: 10px;
    flex: none;
    border-radius: 50%;
    background: var(--danger);
    animation: pulse 1.2s ease-in-out infinite alternate;
  }

  @keyframes pulse {
    to {
      opacity: 0.3;
    }
  }
</style>
