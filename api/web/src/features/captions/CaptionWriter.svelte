<script lang="ts">
  // The field for typing captions. Others see the line while it is typed; it is stored once complete.
  import { Requests } from '../../rest/requests.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import { Throttle } from '../../ui/throttle';
  import { findPeople } from '../participants/people';
  import type { Roster } from '../participants/roster.svelte';
  import type { CaptionState } from './captions.svelte';
  import { captionsText as words } from './en';

  let { captions, roster }: { captions: CaptionState; roster: Roster } = $props();

  /** The interval between interim updates. More requests would hit the server's rate limit. */
  const EVERY_MS = 2500;
  const MAX_LENGTH = 500;
  /** The speaker selector's values that are not participant ids. */
  const [ACTIVE_SPEAKER, NOBODY] = ['', '-'];

  const requests = new Requests();
  let line = $state('');
  let choice = $state(ACTIVE_SPEAKER);
  /** The active speaker and the time, both taken when the user began typing the line. */
  let begun = $state.raw<{ participant: string | undefined; since: number } | undefined>();

  const { client } = $derived(captions);
  $effect(() => roster.demand.need());
  const people = $derived(findPeople([...roster.participants.values()], (member) => roster.nameOf(member), ''));
  const participant = $derived(choice === ACTIVE_SPEAKER ? begun?.participant : choice === NOBODY ? undefined : choice);

  /** Resolves when the last interim line is delivered, which must precede the final line. */
  let sent = Promise.resolve();
  const interim = new Throttle<string>(
    EVERY_MS,
    (typed) => (sent = client.write(typed, { participant, interim: true }).catch(() => undefined)),
  );
  $effect(() => () => interim.stop());

  function oninput(): void {
    if (line.trim() === '') begun = undefined;
    else
      begun ??= {
        participant: roster.heard.find((id) => id !== roster.selfId) ?? roster.heard[0],
        since: Date.now(),
      };
    if (line.trim() !== '') interim.push(line.trim());
  }

  async function send(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    const [said, options] = [line.trim(), { participant, since: begun?.since ?? Date.now() }];
    if (said === '') return;
    interim.stop();
    [line, begun] = ['', undefined];
    const request = sent.then(() => client.write(said, options));
    // Restore the failed line, unless the user has typed a new one.
    if (!(await requests.run(request)) && line === '') line = said;
  }
</script>

<form class="tight-stack" onsubmit={send}>
  <label class="speaker flex-row panel-hint">
    <span>{words.speaker}</span>
    <select class="borderless flex-fill" bind:value={choice} data-testid="caption-speaker">
      <option value={ACTIVE_SPEAKER}>{words.activeSpeaker}</option>
      {#each people as member (member.id)}<option value={member.id}>{roster.nameOf(member)}</option>{/each}
      <option value={NOBODY}>{words.nobody}</option>
    </select>
  </label>
  <div class="line">
    <input
      class="framed flex-fill"
      dir="auto"
      bind:value={line}
      {oninput}
      maxlength={MAX_LENGTH}
      autocomplete="off"
      placeholder={words.write}
      aria-label={words.write}
      data-testid="caption-field"
    />
    <IconButton icon="send" label={words.send} look="hover-fill large accent" type="submit" testid="send-caption" />
  </div>
  {#if requests.error !== ''}<p class="panel-error" role="alert">{requests.error}</p>{/if}
</form>

<style>
  form {
    flex: none;
    padding-block: 0.6rem 0.8rem;
    padding-inline: 1rem 0.8rem;
    border-top: 1px solid var(--line);
  }

  .speaker {
    gap: 0.6rem;
    min-width: 0;
  }

  .speaker span {
    flex: none;
  }

  select {
    min-height: 32px;
    color: var(--text);
  }

  .line {
    display: flex;
    gap: 0.3rem;
  }

  input {
    min-height: 44px;
    padding: 0 0.7rem;
    background: var(--ground);
  }
</style>
