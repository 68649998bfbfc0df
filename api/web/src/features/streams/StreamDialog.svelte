<script lang="ts">
  // The live stream's status and the user's consent, plus the controls for hosts.
  import { canModerate, type Member, type StreamDestination, type WatchLink } from '@plenary/client';

  import { withDetails } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { language } from '../../text';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Switch from '../../ui/Switch.svelte';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { destinationOf } from './destination';
  import { streamsText } from './en';
  import LinkControls from './LinkControls.svelte';
  import type { StreamState } from './streams.svelte';
  import Targets from './Targets.svelte';
  import { texts } from './texts';

  interface Props {
    liveStream: StreamState;
    roster: Roster;
    permissions: Permissions;
    /** The participants of all rooms. */
    everyone: ReadonlyMap<string, Member>;
    onclose: () => void;
  }

  let { liveStream, roster, permissions, everyone, onclose }: Props = $props();

  const words = texts.dialog;
  const requests = new Requests();
  const { client, current, notice } = $derived(liveStream);
  const isHost = $derived(canModerate(roster.self));
  const included = $derived(
    (notice?.consenting ?? [])
      .flatMap((id) => everyone.get(id) ?? [])
      .filter((member) => member.breakout_room === undefined)
      .map((member) => roster.nameOf(member)),
  );
  let link = $state.raw<WatchLink | null>(null);
  let drafts = $state<Required<StreamDestination>[]>([]);
  let status: HTMLElement | undefined = $state();

  async function start(): Promise<void> {
    const targets = drafts.filter(({ url, key }) => url !== '' || key !== '').map(destinationOf);
    // A host who streams to another service gets a public link only by asking for one.
    await client.start({ targets, watch_link: link !== null || targets.length === 0 });
    drafts = [];
    status?.focus();
  }

  async function stop(): Promise<void> {
    if (await requests.run(client.stop())) onclose();
  }
</script>

<Dialog title={streamsText.title} name="stream" {onclose}>
  <div class="content loose-stack">
    <!-- The focus starts here, so that one key press can't make the meeting public. -->
    <!-- svelte-ignore a11y_autofocus -->
    <p role="status" tabindex="-1" autofocus data-testid="stream-status" bind:this={status}>
      {withDetails(words.status[current?.status ?? 'none'], current?.problem ?? '')}
    </p>
    {#if current && roster.self}
      <Switch
        label={texts.consent.agree}
        hint={texts.consent.hint}
        on={notice?.consent === true}
        testid="stream-me"
        onchange={(agrees) => requests.run(client.answer(agrees))}
      />
    {/if}
    {#if isHost}
      {#if current}
        <div>
          <ConfirmButton
            label={words.stop}
            question={words.stopQuestion}
            confirm={words.stop}
            testid="stop-stream"
            confirmtestid="confirm-stop-stream"
            onconfirm={() => void stop()}
          />
        </div>
        <section class="tight-stack">
          <h3>{words.included}</h3>
          <p data-testid="stream-people">{new Intl.ListFormat(language).format(included) || words.nobody}</p>
        </section>
      {/if}
      {#if permissions.isRegularHost}<LinkControls {liveStream} bind:link />{/if}
      {#if permissions.mayStream || current?.targets.length}
        <Targets {liveStream} mayAdd={permissions.mayStream} bind:drafts />
      {/if}
      {#if !current && permissions.mayStream}
        <section class="small-stack">
          <p class="panel-hint">{words.startHint}</p>
          <button type="button" class="button" data-testid="start-stream" onclick={() => void requests.create(start)}>
            {words.start}
          </button>
        </section>
      {/if}
    {/if}
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  </div>
</Dialog>

<style>
  .content {
    max-width: 34rem;
    overflow-wrap: anywhere;
  }

  .content :global(section) {
    padding-top: 0.8rem;
    border-top: 1px solid var(--line);
  }

  .content :global(h3) {
    margin: 0;
    font-size: 1rem;
  }

  .content :global([tabindex='-1']) {
    outline: none;
  }
</style>
