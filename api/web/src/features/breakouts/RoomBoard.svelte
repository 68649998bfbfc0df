<script lang="ts">
  // The hosts' board of breakout rooms. Hosts move people by dragging them or through their menu.
  import type { Member, WhiteboardInfo, WhiteboardList } from '@plenary/client';
  import { SvelteMap } from 'svelte/reactivity';

  import { Requests } from '../../rest/requests.svelte';
  import ActionMenu from '../../ui/ActionMenu.svelte';
  import type { MenuAction } from '../../ui/menu-item';
  import Section from '../../ui/Section.svelte';
  import Switch from '../../ui/Switch.svelte';
  import { menuText } from '../moderation/en';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import type { BreakoutState } from './breakouts.svelte';
  import { breakoutsText } from './en';
  import { roomPanelText } from './en-live';
  import PersonChip from './PersonChip.svelte';

  interface Props {
    breakouts: BreakoutState;
    roster: Roster;
    permissions: Permissions;
    whiteboards: { list: readonly WhiteboardInfo[]; client: WhiteboardList };
    onentered: () => void;
  }

  let { breakouts, roster, permissions, whiteboards, onentered }: Props = $props();

  const words = roomPanelText.manage;
  const SETTINGS = ['participants_choose', 'participants_may_return', 'assign_latecomers'] as const;
  /** The number of people rendered at first in all rooms together, to keep the board fast. */
  const MAX_SHOWN = 120;
  const [MIN_PER_ROOM, MAX_PER_ROOM] = [2, 20];
  /** How many more people a room shows with each click. */
  const STEP = 50;
  /** How many rooms are added in one task. All at once would block a slow computer. */
  const ROOMS_AT_ONCE = 10;

  const requests = new Requests();
  const { run } = requests;
  const { client } = $derived(breakouts);
  const mainRoom = $derived(breakouts.isOpen ? breakoutsText.mainRoom : words.unassigned);
  const places = $derived([{ id: undefined, name: mainRoom }, ...breakouts.rooms]);
  const perRoom = $derived.by(() => {
    const sizes = [...breakouts.groups.values()].map(({ length }) => length).filter((size) => size > 0);
    const total = sizes.reduce((sum, size) => sum + size, 0);
    const share = Math.min(MAX_PER_ROOM, Math.floor(MAX_SHOWN / sizes.length));
    return total <= MAX_SHOWN ? total : Math.max(MIN_PER_ROOM, share);
  });
  /** The number of people that the user has asked to see, by room. */
  const expanded = new SvelteMap<string | undefined, number>();
  /** The room over which a person is dragged. */
  let over = $state<string | undefined>();
  let announcement = $state('');
  /** The person who was moved last. The focus follows them into their new room. */
  let followed: string | undefined;

  let rendered = $state(ROOMS_AT_ONCE);
  $effect(() => {
    if (rendered >= places.length) return;
    const frame = requestAnimationFrame(() => (rendered += ROOMS_AT_ONCE));
    return () => cancelAnimationFrame(frame);
  });

  async function move(member: Member, room: string | undefined): Promise<void> {
    over = undefined;
    const before = breakouts.isOpen ? member.breakout_room : member.assigned_room;
    if (room === before) return;
    followed = member.id;
    if (!(await run(client.assign([member.id], room)))) return;
    announcement = breakoutsText.announcements.moved(roster.nameOf(member), breakouts.nameOf(room) ?? mainRoom);
  }

  function follow(item: HTMLElement, participant: string): void {
    if (participant !== followed) return;
    followed = undefined;
    if (document.activeElement === document.body) item.querySelector('button')?.focus();
  }

  const actionsFor = (room: string, name: string): MenuAction[] => [
    {
      name: 'rename-room',
      label: menuText.rename,
      icon: 'edit',
      question: words.rename(name),
      value: name,
      run: (wanted) => void run(client.rename(room, wanted)),
    },
    {
      name: 'delete-room',
      label: words.delete,
      icon: 'delete',
      isSevere: true,
      run: () => void run(client.delete(room)),
    },
  ];

  /** What a group has worked on last. Showing it brings it into the main room, so the group must have returned. */
  function resultOf(room: string | undefined): string | undefined {
    if (room === undefined || breakouts.isOpen) return undefined;
    const own = whiteboards.list.filter((one) => one.room === room && one.annotates === undefined);
    return (own.find(({ shown }) => shown) ?? own.findLast(({ slides }) => slides?.worksheet))?.id;
  }

  async function show(result: string): Promise<void> {
    if (await run(whiteboards.client.show(result))) onentered();
  }

  /** Only what the main room denies can differ in a breakout room, and only if no policy locks it. */
  const grantable = $derived(
    (['draw', 'share_screen'] as const).filter(
      (name) =>
        permissions.isRegularHost &&
        permissions.settings.denied.includes(name) &&
        permissions.settings.policy?.locked.includes(`attendee_permissions.${name}`) !== true,
    ),
  );

  async function visit(room: string | undefined): Promise<void> {
    if (await run(client.enter(room))) onentered();
  }
</script>

{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
<div class="board one-column" data-testid="room-board">
  {#each places.slice(0, rendered) as { id, name } (id ?? '')}
    {@const people = breakouts.groups.get(id) ?? []}
    {@const shown = Math.max(perRoom, expanded.get(id) ?? 0)}
    {@const result = resultOf(id)}
    <section class:over={over === (id ?? '')} aria-label={name} data-room={id ?? ''}>
      <header class="flex-row">
        <div class="wrap-text">
          <h3><bdi>{name}</bdi></h3>
          <p class="panel-hint">{people.length === 0 ? words.empty : breakoutsText.people(people.length)}</p>
        </div>
        {#if result !== undefined}
          <button
            type="button"
            class="button plain small"
            aria-label={words.resultOf(name)}
            data-testid="show-result"
            onclick={() => void show(result)}
          >
            {words.result}
          </button>
        {:else if breakouts.canEnter(id)}
          <button
            type="button"
            class="button plain small"
            aria-label={breakoutsText.joinRoom(name)}
            data-testid="visit"
            onclick={() => void visit(id)}
          >
            {breakoutsText.join}
          </button>
        {/if}
        {#if id !== undefined}
          <ActionMenu
            label={menuText.of(name)}
            actions={actionsFor(id, name)}
            testids={{ button: 'room-options', menu: 'room-actions' }}
          />
        {/if}
      </header>
      <ul class="bare-list">
        {#each people.slice(0, shown) as member (member.id)}
          <li {@attach (item) => follow(item, member.id)}>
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
      {#if people.length > shown}
        <button
          type="button"
          class="button plain small"
          data-testid="more-in-room"
          onclick={() => expanded.set(id, shown + STEP)}
        >
          {breakoutsText.more(people.length - shown)}
        </button>
      {/if}
    </section>
  {/each}
</div>
<p class="visually-hidden" role="status">{announcement}</p>
<p class="panel-hint">{words.howToMove}</p>
<div class="settings">
  <Section title={roomPanelText.settings.title} testid="room-settings" open={false}>
    <div class="switches tight-stack">
      {#each SETTINGS as setting (setting)}
        <Switch
          label={roomPanelText.settings[setting]}
          on={breakouts.settings[setting]}
          testid={setting}
          onchange={(on) => run(client.change({ [setting]: on }))}
        />
      {/each}
      {#each grantable as name (name)}
        <Switch
          label={roomPanelText.settings[name]}
          on={permissions.settings.in_breakout_rooms?.includes(name) === true}
          testid="rooms-{name}"
          onchange={(on) => run(client.permit({ [name]: on }))}
        />
      {/each}
    </div>
  </Section>
</div>

<style>
  .board {
    gap: 0.5rem;
  }

  section {
    min-width: 0;
    padding-block: 0.4rem;
    padding-inline: 0.8rem 0.4rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-m);
  }

  /* The outline is also visible in high contrast modes. */
  .over {
    outline: 2px solid var(--accent);
    background: var(--sunken);
  }

  header {
    gap: 0.3rem;
    min-height: 44px;
  }

  h3 {
    margin: 0;
    font-size: 0.95rem;
    font-weight: 600;
    line-height: 1.3;
  }

  ul {
    display: flex;
    flex-wrap: wrap;
    gap: 0.35rem;
  }

  ul:has(li) {
    padding: 0.4rem 0 0.3rem;
  }

  li {
    min-width: 0;
    max-width: 100%;
  }

  /* The section reaches the edges of the panel. */
  .settings {
    margin: 0 -0.9rem -0.9rem;
  }

  .switches {
    padding: 0 1rem 0.9rem;
  }
</style>
