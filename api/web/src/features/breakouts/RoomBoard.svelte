<script lang="ts">
  // The hosts' board of breakout rooms. Hosts move people by dragging them or through their menu.
  import type { Member } from '@plenary/client';

  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { saveFile } from '../../ui/save-file';
  import Section from '../../ui/Section.svelte';
  import Switch from '../../ui/Switch.svelte';
  import { tableOptions } from '../../ui/table-options';
  import type { Roster } from '../participants/roster.svelte';
  import type { BreakoutState } from './breakouts.svelte';
  import PersonChip from './PersonChip.svelte';

  let { breakouts, roster, onclose }: { breakouts: BreakoutState; roster: Roster; onclose: () => void } = $props();

  const words = text.breakouts.manage;
  const SETTINGS = ['participants_choose', 'participants_may_return', 'assign_latecomers'] as const;
  /** The maximum number of people rendered, to keep the board fast. The rest can still be assigned randomly. */
  const MAX_SHOWN = 150;

  const requests = new Requests();
  const { run } = requests;
  const { client } = $derived(breakouts);
  const mainRoom = $derived(breakouts.isOpen ? text.breakouts.mainRoom : words.unassigned);
  const places = $derived([{ id: undefined, name: mainRoom }, ...breakouts.rooms]);
  const areAssigned = $derived([...breakouts.everyone.values()].some((member) => member.assigned_room !== undefined));
  /** The room over which a person is dragged. */
  let over = $state<string | undefined>();
  let announcement = $state('');

  async function move(member: Member, room: string | undefined): Promise<void> {
    over = undefined;
    const before = breakouts.isOpen ? member.breakout_room : member.assigned_room;
    if (room === before || !(await run(client.assign([member.id], room)))) return;
    announcement = text.breakouts.announcements.moved(roster.nameOf(member), breakouts.nameOf(room) ?? mainRoom);
  }

  async function rename(input: HTMLInputElement, room: string, name: string): Promise<void> {
    const wanted = input.value.trim();
    if (wanted === name) return;
    if (wanted === '' || !(await run(client.rename(room, wanted)))) input.value = name;
  }

  async function visit(room: string | undefined): Promise<void> {
    if (await run(client.enter(room))) onclose();
  }

  async function download(): Promise<void> {
    saveFile(await client.export(tableOptions()), 'breakout-rooms.csv');
  }
</script>

<p class="hint">{words.howToMove}</p>
<div class="board" data-testid="room-board">
  {#each places as { id, name } (id ?? '')}
    {@const people = breakouts.groups.get(id) ?? []}
    <section class:over={over === (id ?? '')} aria-label={name} data-room={id ?? ''}>
      <header>
        {#if id === undefined}
          <h3>{name}</h3>
        {:else}
          <input
            class="name"
            value={name}
            maxlength="60"
            aria-label={words.rename(name)}
            data-testid="room-name"
            onchange={(event) => void rename(event.currentTarget, id, name)}
          />
        {/if}
        {#if breakouts.canEnter(id)}
          <button
            type="button"
            class="button plain small"
            aria-label={text.breakouts.joinRoom(name)}
            data-testid="visit"
            onclick={() => void visit(id)}
          >
            {text.breakouts.join}
          </button>
        {/if}
        {#if id !== undefined}
          <button
            type="button"
            class="icon icon-button"
            aria-label={words.delete(name)}
            title={words.delete(name)}
            data-testid="delete-room"
            onclick={() => void run(client.delete(id))}
          >
            <Icon name="close" size={18} />
          </button>
        {/if}
      </header>
      <p class="count">{people.length === 0 ? words.empty : text.breakouts.people(people.length)}</p>
      <ul class="bare-list">
        {#each people.slice(0, MAX_SHOWN) as member (member.id)}
          <li>
            <PersonChip
              {roster}
              {member}
              {places}
              room={id}
              ondrag={(room) => (over = room)}
              onmove={(room) => void move(member, room)}
            />
          </li>
        {/each}
      </ul>
      {#if people.length > MAX_SHOWN}<p class="count">{text.breakouts.more(people.length - MAX_SHOWN)}</p>{/if}
    </section>
  {/each}
</div>
<p class="visually-hidden" role="status">{announcement}</p>
{#if requests.error !== ''}<p class="error" role="alert">{requests.error}</p>{/if}
<div class="buttons button-row">
  <button
    type="button"
    class="button plain small"
    data-testid="distribute"
    onclick={() => void run(client.distribute({ everyone: areAssigned }))}
  >
    {areAssigned ? words.shuffle : words.distribute}
  </button>
  <button
    type="button"
    class="button plain small"
    data-testid="add-room"
    onclick={() => void requests.create(() => client.create([breakouts.freeName()]))}
  >
    {words.add}
  </button>
  <button type="button" class="button plain small" data-testid="download-visits" onclick={() => void run(download())}>
    {words.download}
  </button>
  <ConfirmButton
    label={words.deleteAll}
    question={words.deleteQuestion}
    confirm={words.deleteNow}
    testid="delete-rooms"
    confirmtestid="delete-rooms-now"
    onconfirm={() => void run(client.delete())}
  />
</div>
<Section title={text.breakouts.settings.title} testid="room-settings" open={false}>
  {#each SETTINGS as setting (setting)}
    <Switch
      label={text.breakouts.settings[setting]}
      on={breakouts.settings[setting]}
      testid={setting}
      onchange={(on) => run(client.change({ [setting]: on }))}
    />
  {/each}
</Section>

<style>
  .board {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(15rem, 100%), 1fr));
    gap: 0.7rem;
  }

  section {
    min-width: 0;
    min-height: 7rem;
    padding: 0.4rem 0.6rem 0.7rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-m);
  }

  /* The outline is also visible in high contrast modes. */
  .over {
    outline: 2px solid var(--accent);
    background: var(--sunken);
  }

  header {
    display: flex;
    align-items: center;
    gap: 0.3rem;
    min-height: 44px;
  }

  h3,
  .name {
    flex: 1;
    min-width: 0;
    margin: 0;
    font-size: 0.95rem;
    font-weight: 600;
  }

  .name {
    min-height: 36px;
    margin-inline-start: -0.4rem;
    padding: 0 0.4rem;
    border: 1px solid transparent;
    border-radius: var(--radius-s);
    background: none;
  }

  .name:hover,
  .name:focus {
    border-color: var(--line);
    background: var(--ground);
  }

  .icon {
    flex: none;
    width: 40px;
    height: 40px;
  }

  ul {
    display: flex;
    flex-wrap: wrap;
    gap: 0.35rem;
  }

  li {
    min-width: 0;
    max-width: 100%;
  }

  .hint,
  .count {
    color: var(--quiet);
    font-size: 0.86rem;
  }

  .count {
    padding-bottom: 0.4rem;
  }

  .error {
    color: var(--danger);
  }
</style>
