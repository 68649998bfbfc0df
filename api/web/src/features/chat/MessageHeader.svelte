<script lang="ts">
  // The line above a group of messages: who wrote them, when, and to whom.
  import { chatText } from './en';

  interface Props {
    sender: string;
    /** An RFC 3339 time. A message that is not sent yet has none. */
    timestamp?: string;
    /** Undefined for everyone in the room. */
    recipient: string | undefined;
  }

  let { sender, timestamp, recipient }: Props = $props();
</script>

<header>
  <strong><bdi>{sender}</bdi></strong>
  {#if timestamp !== undefined}<time datetime={timestamp}>{chatText.time(new Date(timestamp))}</time>{/if}
  {#if recipient}<em>{recipient}</em>{/if}
</header>

<style>
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 0.1rem 0.5rem;
    overflow-wrap: anywhere;
  }

  time,
  em {
    color: var(--quiet);
    font-size: 0.8rem;
  }

  em {
    color: var(--danger);
    font-style: normal;
  }
</style>
