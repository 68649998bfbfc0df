<script lang="ts">
  // The display options of captions and, for hosts, speech recognition.
  import { canModerate } from '@plenary/client';

  import { Requests } from '../../rest/requests.svelte';
  import type { CaptionSize } from '../../storage/prefs';
  import Section from '../../ui/Section.svelte';
  import Switch from '../../ui/Switch.svelte';
  import { useEncryption } from '../encryption/encryption.svelte';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import type { CaptionState } from './captions.svelte';
  import { captionsText as words } from './en';
  import { SPOKEN } from './spoken-languages';

  let { captions, roster, permissions }: { captions: CaptionState; roster: Roster; permissions: Permissions } =
    $props();

  const encryption = useEncryption();
  const requests = new Requests();
  const isHost = $derived(canModerate(roster.self));
  const SIZES = Object.entries(words.sizes) as [CaptionSize, string][];
  const LANGUAGES = SPOKEN.map((tag) => ({ tag, name: words.languageName(tag) })).sort((one, other) =>
    one.name.localeCompare(other.name),
  );

  /** The language selected while speech recognition is off. */
  let chosen = $state('');
  const language = $derived(
    permissions.settings.live_captions === undefined ? chosen : (permissions.settings.live_captions.language ?? ''),
  );

  const setLive = (on: boolean): Promise<boolean> =>
    requests.run(captions.client.setLive(on, language === '' ? undefined : language));

  function chooseLanguage(tag: string): void {
    chosen = tag;
    if (captions.isLive) void requests.run(captions.client.setLive(true, tag === '' ? undefined : tag));
  }

  function show(on: boolean): Promise<boolean> {
    captions.show(on);
    return Promise.resolve(true);
  }
</script>

<Section title={words.options} testid="caption-options" open={!captions.isAvailable}>
  <div class="options">
    <Switch label={words.overVideo} on={captions.isShown} testid="show-captions" onchange={show} />
    <label class="flex-row">
      <span>{words.size}</span>
      <select
        value={captions.size}
        data-testid="caption-size"
        onchange={({ currentTarget }) => captions.setSize(currentTarget.value as CaptionSize)}
      >
        {#each SIZES as [size, name] (size)}<option value={size}>{name}</option>{/each}
      </select>
    </label>
    {#if isHost && captions.client.canBeLive}
      <Switch label={words.live} on={captions.isLive} testid="live-captions" onchange={setLive} />
      <label class="flex-row">
        <span>{words.language}</span>
        <select
          value={language}
          data-testid="caption-language"
          onchange={({ currentTarget }) => chooseLanguage(currentTarget.value)}
        >
          <option value="">{words.anyLanguage}</option>
          {#each LANGUAGES as { tag, name } (tag)}<option value={tag}>{name}</option>{/each}
        </select>
      </label>
      <p class="panel-hint">{words.liveHint}</p>
    {:else if isHost && !encryption?.isOn}
      <p class="panel-hint">{words.notLive}</p>
    {/if}
    {#if requests.error !== ''}<p class="panel-error" role="alert">{requests.error}</p>{/if}
  </div>
</Section>

<style>
  .options {
    padding: 0 1rem 0.7rem;
  }

  label {
    justify-content: space-between;
    gap: 0.8rem;
    min-height: 44px;
  }

  select {
    min-width: 0;
    min-height: 36px;
    max-width: 55%;
    padding: 0 0.4rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-s);
    background: var(--ground);
  }
</style>
