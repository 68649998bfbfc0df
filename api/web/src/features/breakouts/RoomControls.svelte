<script lang="ts">
  // The hosts' controls to open and close breakout rooms and to broadcast a message, and the menu of the panel.
  import { Requests } from '../../rest/requests.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import { inGroup, type MenuAction } from '../../ui/menu-item';
  import { usePanelMenu } from '../../ui/panel-menu';
  import { saveFile } from '../../ui/save-file';
  import { tableOptions } from '../../ui/table-options';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { BreakoutState } from './breakouts.svelte';
  import Countdown from './Countdown.svelte';
  import { breakoutsText } from './en';
  import { roomPanelText } from './en-live';

  let { breakouts, permissions }: { breakouts: BreakoutState; permissions: Permissions } = $props();

  const { control: words, manage } = roomPanelText;
  /** The selectable time limits, in minutes; 0 means no limit. */
  const TIMES = [0, 5, 10, 15, 20, 30, 45, 60, 90];
  const MORE_MINUTES = 5;
  /** The delay before the rooms close, so that people can finish their sentence and say goodbye. */
  const GOODBYE_SECONDS = 60;
  /** Our estimate of the server's clock can be this far off. */
  const CLOCK_ERROR_MS = 3000;

  const requests = new Requests();
  const { run } = requests;
  const { client } = $derived(breakouts);
  const areAssigned = $derived([...breakouts.everyone.values()].some((member) => member.assigned_room !== undefined));
  let minutes = $state(0);
  let message = $state('');
  let announcement = $state('');
  let field: HTMLInputElement | undefined = $state();

  /** The last minute is running, so a countdown would only prolong it. */
  let isClosing = $state(false);
  $effect(() => {
    const { closesAt } = breakouts;
    const wait = closesAt === undefined ? Infinity : closesAt - Date.now() - GOODBYE_SECONDS * 1000 - CLOCK_ERROR_MS;
    isClosing = wait <= 0;
    if (wait <= 0 || wait === Infinity) return;
    const timer = setTimeout(() => (isClosing = true), wait);
    return () => clearTimeout(timer);
  });
  const areEmpty = $derived([...breakouts.everyone.values()].every((member) => member.breakout_room === undefined));
  const closesNow = $derived(isClosing || areEmpty);

  const addTime: MenuAction = {
    name: 'add-time',
    label: words.addTime(MORE_MINUTES),
    icon: 'plus',
    run: () => void run(client.addTime(MORE_MINUTES * 60)),
  };
  const closeNow: MenuAction = {
    name: 'close-now',
    label: words.closeNow,
    icon: 'close',
    run: () => void run(client.close()),
  };
  const addRoom: MenuAction = {
    name: 'add-room',
    label: manage.add,
    icon: 'rooms',
    run: () => void requests.create(() => client.create([breakouts.freeName()])),
  };
  const distribute: MenuAction = $derived({
    name: 'distribute',
    label: areAssigned ? manage.shuffle : manage.distribute,
    icon: 'repeat',
    run: () => void run(client.distribute({ everyone: areAssigned })),
  });
  const download: MenuAction = {
    name: 'download-visits',
    label: manage.download,
    icon: 'download',
    run: () => void run(client.export(tableOptions()).then((file) => saveFile(file, 'breakout-rooms.csv'))),
  };
  const deleteAll: MenuAction = {
    name: 'delete-rooms',
    label: manage.deleteAll,
    icon: 'delete',
    isSevere: true,
    question: manage.deleteQuestion,
    run: () => void run(client.delete()),
  };

  usePanelMenu(() => [
    ...inGroup(words.time, breakouts.isOpen ? [...(breakouts.closesAt === undefined ? [] : [addTime]), closeNow] : []),
    ...inGroup(breakoutsText.title, [addRoom, distribute, ...(permissions.isRegularHost ? [download] : [])]),
    deleteAll,
  ]);

  function toggle(): void {
    if (breakouts.isOpen) void run(client.close(closesNow ? 0 : GOODBYE_SECONDS));
    else void run(client.open(minutes === 0 ? undefined : minutes * 60));
  }

  async function broadcast(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    // The send button would lose the focus when it becomes disabled.
    field?.focus();
    announcement = '';
    const written = message.trim();
    if (written === '' || !(await requests.create(() => client.broadcast(written)))) return;
    message = '';
    announcement = words.sent;
  }
</script>

<div class="controls flex-row" data-testid="room-controls">
  {#if !breakouts.isOpen}
    <select class="text-input" aria-label={words.time} bind:value={minutes} data-testid="room-time">
      {#each TIMES as time (time)}
        <option value={time}>{time === 0 ? words.noLimit : words.minutes(time)}</option>
      {/each}
    </select>
  {:else if breakouts.closesAt !== undefined}
    <Countdown until={breakouts.closesAt} />
  {/if}
  <!-- One button opens and closes the rooms, so that it keeps the focus. The second click of a double click is ignored. -->
  <button
    type="button"
    class="button small"
    data-testid={breakouts.isOpen ? 'close-rooms' : 'open-rooms'}
    onclick={({ detail }) => detail < 2 && toggle()}
  >
    {breakouts.isOpen ? (closesNow ? words.closeNow : words.close) : words.open}
  </button>
</div>
{#if breakouts.isOpen}
  <form class="flex-row" onsubmit={(event) => void broadcast(event)}>
    <input
      class="text-input"
      dir="auto"
      bind:this={field}
      bind:value={message}
      maxlength="4000"
      placeholder={words.broadcast}
      aria-label={words.broadcast}
      data-testid="broadcast"
    />
    <IconButton
      icon="send"
      label={words.send}
      look="accent"
      disabled={message.trim() === ''}
      testid="send-broadcast"
      type="submit"
    />
  </form>
{/if}
{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
<p class="visually-hidden" role="status">{announcement}</p>

<style>
  .controls,
  form {
    gap: 0.5rem;
  }

  .controls {
    flex-wrap: wrap;
    column-gap: 0.8rem;
  }

  select,
  input,
  .button {
    flex: 1 1 auto;
    min-width: 0;
  }
</style>
