<script lang="ts">
  // Adds a meeting to the user's calendar, as a file or through a link.
  import type { Occurrence } from '@plenary/client';

  import { linkTo, ROOT } from '../../rest/link';
  import { Requests } from '../../rest/requests.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { saveFile } from '../../ui/save-file';
  import { schedulingText } from './en-portal';
  import { schedulingError } from './errors';
  import { calendarLinks } from './invitation';
  import type { Details } from './meeting-details.svelte';

  let { details, next }: { details: Details; next: Occurrence } = $props();

  const words = schedulingText.calendar;
  const requests = new Requests(schedulingError);
  const { meeting, scheduling } = $derived(details);

  let isOpen = $state(false);

  async function download(): Promise<void> {
    saveFile(await scheduling.calendarFile(meeting.id), `${meeting.meeting_name}.ics`);
  }
</script>

<button type="button" class="button plain small" data-testid="add-to-calendar" onclick={() => (isOpen = true)}>
  <Icon name="calendar" size={18} />{words.add}
</button>
{#if isOpen}
  <Dialog title={words.add} name="calendar" onclose={() => (isOpen = false)}>
    <div class="choices small-stack">
      <button
        type="button"
        class="button"
        data-testid="download-calendar"
        onclick={() => void requests.run(download())}
      >
        <Icon name="download" size={18} />{words.file}
      </button>
      <p class="quiet">{words.fileHint}</p>
      {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
      {#each calendarLinks(meeting, next, linkTo(location.origin, meeting.id)) as { service, url, isPartial } (service)}
        <a class="button plain small" href={url} target="_blank" rel="noreferrer">
          {isPartial ? words.partial(words.services[service]) : words.services[service]}
        </a>
      {/each}
      <p class="quiet">{words.feedHint} <a href="{ROOT}account">{words.feedLink}</a></p>
    </div>
  </Dialog>
{/if}

<style>
  .choices {
    max-width: 26rem;
  }

  .button {
    padding-block: 0.3rem;
    line-height: 1.25;
    text-align: center;
  }

  p {
    font-size: 0.875rem;
  }
</style>
