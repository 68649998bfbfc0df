<script lang="ts">
  // Tells hosts and panellists that attendees are still waiting, and lets hosts go live.
  import { canModerate } from '@plenary/client';
  import { untrack } from 'svelte';

  import { Requests } from '../../rest/requests.svelte';
  import { returnFocus } from '../../ui/keep-focus';
  import type { Notices } from '../../ui/notices.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { webinarText } from './en-live';
  import type { WebinarState } from './webinar.svelte';

  let { webinar, roster, notices }: { webinar: WebinarState; roster: Roster; notices: Notices } = $props();

  const words = webinarText.backstage;
  const requests = new Requests();

  let keepDrawings = $state(false);
  let wasBackstage = false;
  $effect(() => {
    if (wasBackstage && !webinar.isBackstage)
      untrack(() => notices.show({ key: 'live', title: words.isLive, text: words.liveHint }));
    wasBackstage = webinar.isBackstage;
  });
</script>

<div role="status">
  {#if webinar.isBackstage}
    <div class="banner" data-testid="backstage" {@attach returnFocus}>
      <p>{words.notice}</p>
      {#if canModerate(roster.self)}
        <label class="flex-row">
          <input type="checkbox" bind:checked={keepDrawings} data-testid="keep-drawings" />{words.keepDrawings}
        </label>
        <button
          type="button"
          class="primary"
          data-testid="go-live"
          onclick={() => void requests.create(() => webinar.meeting.hostControls.goLive({ keepDrawings }))}
        >
          {words.goLive}
        </button>
      {/if}
      {#if requests.error !== ''}<p role="alert">{requests.error}</p>{/if}
    </div>
  {/if}
</div>

<style>
  label {
    gap: 0.4rem;
    min-height: 40px;
  }
</style>
