<script lang="ts">
  // The meeting's name and state, above the call.
  import EncryptionBadge from '../features/encryption/EncryptionBadge.svelte';
  import CopyLink from '../features/meetings/CopyLink.svelte';
  import { peopleText } from '../features/participants/en';
  import RecordingIndicator from '../features/recordings/RecordingIndicator.svelte';
  import LiveIndicator from '../features/streams/LiveIndicator.svelte';
  import { text } from '../text';
  import Logo from '../ui/brand/Logo.svelte';
  import Icon from '../ui/Icon.svelte';
  import type { Call } from './call.svelte';

  let { call }: { call: Call } = $props();

  const { recordings, roster } = $derived(call);
  /** A webinar's attendees aren't told how many they are. */
  const hasCount = $derived(!call.webinar.isAttendee);
  const count = $derived(hasCount ? text.call.count(roster.count, roster.audience) : peopleText.title);
</script>

<header class="flex-row" data-region>
  <div class="name flex-row">
    <span class="mark"><Logo isLink={false} /></span>
    <h1 class="truncate" dir="auto">{call.meetingName}</h1>
  </div>
  <LiveIndicator liveStream={call.liveStream} self={roster.self} onopen={() => (call.openDialog = 'stream')} />
  <RecordingIndicator {recordings} onopen={() => (call.openDialog = 'recording')} />
  <EncryptionBadge encryption={call.encryption} onopen={() => (call.openDialog = 'encryption')} />
  <button
    type="button"
    class="people borderless quiet hover-fill"
    class:recorded={recordings.current !== undefined || call.liveStream.current !== undefined}
    aria-label={count}
    aria-expanded={call.openPanel === 'people'}
    title={count}
    data-testid="people"
    data-count={hasCount ? text.call.countShort(roster.count, roster.audience) : undefined}
    onclick={() => call.togglePanel('people')}
  >
    <Icon name="people" size={20} />
  </button>
  <CopyLink link={call.link} />
</header>

<style>
  header {
    gap: 0 0.6rem;
    padding: 0.65rem clamp(0.6rem, 1.4vw, 1.2rem);
    container-type: inline-size;
  }

  .name {
    flex: 1 1 0;
    gap: 0.6rem;
    min-width: 0;
    padding-inline-start: 0.25rem;
  }

  .mark {
    display: flex;
    flex: none;
    max-width: 50%;
    padding-inline-end: 0.8rem;
    border-inline-end: 1px solid var(--line);
  }

  h1 {
    font-size: 1rem;
    font-weight: 550;
    line-height: 1.5;
    letter-spacing: normal;
  }

  .people {
    display: inline-flex;
    flex: none;
    align-items: center;
    gap: 0.4rem;
    min-height: 40px;
    padding: 0 0.6rem;
    border-radius: var(--radius-s);
    font-variant-numeric: tabular-nums;
  }

  .people[data-count]::after {
    content: attr(data-count);
  }

  /* Hide the count when space is tight, as with large text on a phone. The people panel shows it too. */
  @container (max-width: 14rem) {
    .people {
      display: none;
    }
  }

  /* Likewise beside the recording indicator, which would leave no room for the name. */
  @container (max-width: 20rem) {
    .recorded {
      display: none;
    }
  }

  @container (max-width: 40rem) {
    .mark {
      display: none;
    }
  }

  @media (max-width: 560px), (max-height: 480px) {
    header {
      column-gap: 0.3rem;
      padding-block: 0.3rem;
    }
  }
</style>
