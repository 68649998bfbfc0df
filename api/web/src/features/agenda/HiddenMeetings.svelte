<script lang="ts">
  // Confirms the removal of a meeting from the user's agenda, and lists the removed ones, which can be restored.
  import type { Agenda, AgendaMeeting } from '@plenary/client';
  import { tick } from 'svelte';

  import ActionDialog from '../../portal/ActionDialog.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { agendaText } from './en-portal';
  import { hostOf } from './labels';
  import { detailsLink } from './links';
  import Row from './Row.svelte';

  interface Props {
    agenda: Agenda;
    /** The meeting whose removal is to be confirmed. */
    asked: AgendaMeeting | undefined;
    onchange: () => Promise<unknown>;
  }

  let { agenda, asked = $bindable(), onchange }: Props = $props();

  const words = agendaText.upcoming;
  const list = new Paged(async () => ({ items: await agenda.hidden(), next: undefined }));
  const requests = new Requests((error) => errorMessage(error));
  let summary: HTMLElement | undefined = $state();

  async function change(request: Promise<void>): Promise<void> {
    await request;
    await Promise.all([list.reload(), onchange()]);
    asked = undefined;
    // The button that had the focus is gone with its row.
    await tick();
    summary?.focus();
  }
</script>

{#if list.items.length > 0}
  <details>
    <summary class="quiet" data-testid="hidden-meetings" bind:this={summary}>{words.hidden}</summary>
    <ul class="bare-list">
      {#each list.items as meeting (meeting.id)}
        <Row
          title={meeting.meeting_name}
          href={detailsLink(meeting.id)}
          facts={[hostOf(meeting)]}
          testid="hidden-meeting"
        >
          <button
            type="button"
            class="button plain small"
            data-testid="restore-meeting"
            onclick={() => void requests.run(change(agenda.show(meeting.id)))}
          >
            {words.restore}
          </button>
        </Row>
      {/each}
    </ul>
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  </details>
{/if}

{#if asked}
  {@const id = asked.id}
  <ActionDialog
    title={words.hideNamed(asked.meeting_name)}
    name="hide-from-agenda"
    choices={[{ label: words.hide, testid: 'confirm-hide', run: () => change(agenda.hide(id)) }]}
    dismiss={words.keep}
    onclose={() => (asked = undefined)}
  >
    <p>{words.hideHint}</p>
  </ActionDialog>
{/if}

<style>
  summary {
    padding-block: 0.4rem;
    cursor: pointer;
  }
</style>
