<script lang="ts">
  // The meeting and the recordings of a link in a course.
  import { onMount } from 'svelte';

  import Loading from '../../portal/Loading.svelte';
  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { loadPrefs } from '../../storage/prefs';
  import { text } from '../../text';
  import { brand } from '../../ui/brand/brand.svelte';
  import LegalLinks from '../../ui/brand/LegalLinks.svelte';
  import Logo from '../../ui/brand/Logo.svelte';
  import { ltiText as words } from './en-portal';
  import { isRefusal, joinLink, readRoom, readRunning, type Room } from './launch';
  import LaunchFailure from './LaunchFailure.svelte';
  import RoomRecordings from './RoomRecordings.svelte';

  const POLL_MS = 4000;

  const requests = new Requests(errorMessage);
  let room = $state.raw<Room | undefined>();
  let failure = $state.raw<unknown>();
  let typedName = $state(loadPrefs().name);
  let timer: ReturnType<typeof setTimeout> | undefined;
  const title = $derived(room?.title ?? words.untitled);

  /** Learners are many, so their recordings are renewed only when they return to the page. */
  async function poll(): Promise<Room> {
    if (room === undefined || room.is_instructor) return readRoom();
    const running = await readRunning();
    return { ...room, ...running };
  }

  async function refresh(read = readRoom): Promise<void> {
    try {
      const isFirst = room === undefined;
      if (isFirst || !document.hidden) room = await read();
      if (isFirst && room) void brand.load({ campus_id: room.campus_id });
    } catch (cause) {
      // A waiting learner sits out a network problem or the loss of a node.
      if (room === undefined || isRefusal(cause)) failure = cause;
    }
    clearTimeout(timer);
    if (failure === undefined) timer = setTimeout(() => void refresh(poll), POLL_MS);
  }

  function join(event: SubmitEvent): void {
    event.preventDefault();
    void requests.create(async () => location.assign(await joinLink(room?.name ?? typedName)));
  }

  onMount(() => {
    void refresh();
    return () => clearTimeout(timer);
  });
</script>

<svelte:head><title>{brand.title(title)}</title></svelte:head>
<svelte:document onvisibilitychange={() => room && void refresh()} />

{#if failure !== undefined}
  <LaunchFailure error={failure} />
{:else}
  <div class="page-frame">
    <header><Logo isLink={false} /></header>
    <main class="one-column">
      {#if room === undefined}
        <Loading />
      {:else}
        <form class="loose-stack" onsubmit={join}>
          <h1 class="break-anywhere"><bdi>{title}</bdi></h1>
          <p class="quiet" role="status" data-testid="lti-status">
            {room.is_running ? words.running : room.is_instructor ? words.notStarted : words.waiting}
          </p>
          {#if !room.is_running && room.roles?.length}
            <details class="small-print">
              <summary>{words.teaches}</summary>
              <p class="break-anywhere" data-testid="lti-roles">{words.roles(room.roles.join(', '))}</p>
            </details>
          {/if}
          {#if room.name === null}
            <label class="field">
              <span>{text.profile.name}</span>
              <input
                bind:value={typedName}
                autocomplete="name"
                dir="auto"
                maxlength="100"
                required
                data-testid="lti-name"
              />
            </label>
          {/if}
          <button class="button" disabled={!room.is_running && !room.is_instructor} data-testid="lti-join">
            {room.is_instructor && !room.is_running ? words.start : words.join}
          </button>
          {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
        </form>
        <RoomRecordings {room} onchange={() => refresh()} />
        {#if room.return_url}<p><a href={room.return_url} data-testid="lti-course">{words.toCourse}</a></p>{/if}
      {/if}
    </main>
    <LegalLinks />
  </div>
{/if}

<style>
  main {
    align-content: start;
    gap: 2.5rem;
    width: min(40rem, 100%);
    margin-inline: auto;
    padding-block: 7vh 2rem;
  }

  button {
    justify-self: start;
    min-width: 10rem;
  }
</style>
