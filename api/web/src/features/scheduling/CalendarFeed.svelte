<script lang="ts">
  // Creates, renews and turns off the user's calendar feed.
  import { calendarFeed, createCalendarFeed, deleteCalendarFeed } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import CopyButton from '../../portal/CopyButton.svelte';
  import Loaded from '../../portal/Loaded.svelte';
  import type { Session } from '../../portal/session';
  import { Requests } from '../../rest/requests.svelte';
  import { date } from '../../text/time';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { schedulingText } from './en-portal';
  import { schedulingError } from './errors';

  let { session }: { session: Session } = $props();

  const words = schedulingText.feed;
  const requests = new Requests(schedulingError);

  let createdAt = $state<string | null>(null);
  /** The URL is known only right after it was created. */
  let url = $state('');
  let wasTurnedOff = $state(false);

  async function load(): Promise<void> {
    createdAt = (await calendarFeed(session.api)).created_at;
  }

  async function create(): Promise<void> {
    ({ url, created_at: createdAt } = await createCalendarFeed(session.api));
  }

  async function turnOff(): Promise<void> {
    await deleteCalendarFeed(session.api);
    [url, createdAt, wasTurnedOff] = ['', null, true];
  }
</script>

<Card title={words.title} description={words.description} testid="calendar-feed">
  <Loaded promise={load()}>
    <!-- A new URL gets the focus, and closes the question that led to it. -->
    {#key url}
      {#if url !== ''}
        <label class="field">
          <span>{words.address}</span>
          <input
            readonly
            value={url}
            data-testid="feed-url"
            onfocus={(event) => event.currentTarget.select()}
            {@attach (input) => input.focus()}
          />
        </label>
        <p><strong>{words.once}</strong> {words.how}</p>
      {:else if createdAt !== null}
        <p>{words.since(date(createdAt))}</p>
      {/if}
      <div class="control-row">
        {#if url !== ''}
          <CopyButton value={url} label={words.copy} />
          <a class="button plain small" href={url.replace(/^https?:/u, 'webcal:')}>{words.open}</a>
        {/if}
        {#if createdAt === null}
          <button
            type="button"
            class="button plain small"
            data-testid="create-feed"
            onclick={() => void requests.create(create)}
            {@attach (button) => (wasTurnedOff ? button.focus() : undefined)}
          >
            {words.create}
          </button>
        {:else}
          <ConfirmButton
            label={words.renew}
            question={words.renewQuestion}
            confirm={words.confirmRenew}
            testid="renew-feed"
            confirmtestid="confirm-renew-feed"
            onconfirm={() => void requests.create(create)}
          />
          <ConfirmButton
            label={words.turnOff}
            question={words.renewQuestion}
            confirm={words.turnOff}
            testid="turn-off-feed"
            confirmtestid="confirm-turn-off-feed"
            onconfirm={() => void requests.create(turnOff)}
          />
        {/if}
      </div>
    {/key}
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  </Loaded>
</Card>

<style>
  strong {
    font-weight: 600;
  }
</style>
