<script lang="ts" generics="T">
  // Shows the result of a request that is repeated while the page is visible. After a failure, the last result stays.
  import type { Snippet } from 'svelte';

  import Failure from '../Failure.svelte';
  import Loading from '../Loading.svelte';

  interface Props {
    read: () => Promise<T>;
    /** The pause between two requests. Without it, there is only one request. */
    everyMs: number | undefined;
    children: Snippet<[T]>;
  }

  let { read, everyMs, children }: Props = $props();

  let result = $state.raw<{ value: T } | undefined>();
  let error = $state.raw<unknown>();
  let timer: ReturnType<typeof setTimeout> | undefined;
  /** Counts the requests, so that an outdated response can be ignored. */
  let requests = 0;

  /** Repeats the request now. */
  export async function refresh(): Promise<void> {
    const request = stop();
    const [outcome] = await Promise.allSettled([read()]);
    if (request !== requests) return;
    if (outcome.status === 'fulfilled') result = { value: outcome.value };
    error = outcome.status === 'rejected' ? outcome.reason : undefined;
    if (everyMs !== undefined) timer = setTimeout(refreshIfVisible, everyMs);
  }

  function refreshIfVisible(): void {
    if (!document.hidden && everyMs !== undefined) void refresh();
  }

  function stop(): number {
    clearTimeout(timer);
    return ++requests;
  }

  $effect(() => {
    void refresh();
    return stop;
  });
</script>

<svelte:document onvisibilitychange={refreshIfVisible} />

{#if error !== undefined}<Failure {error} onretry={() => void refresh()} />{/if}
{#if result !== undefined}
  {@render children(result.value)}
{:else if error === undefined}
  <Loading />
{/if}
