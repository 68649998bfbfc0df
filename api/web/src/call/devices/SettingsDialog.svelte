<script lang="ts">
  // The user's own settings, before and during a call.
  import type { Snippet } from 'svelte';

  import AudioSettings from '../../devices/AudioSettings.svelte';
  import DeviceSelect from '../../devices/DeviceSelect.svelte';
  import SettingsPreview from '../../devices/SettingsPreview.svelte';
  import BackgroundPicker from '../../features/backgrounds/BackgroundPicker.svelte';
  import QualityChoice from '../../features/quality/QualityChoice.svelte';
  import { text } from '../../text';
  import Dialog from '../../ui/Dialog.svelte';
  import { logicalKey } from '../../ui/direction';
  import Icon from '../../ui/Icon.svelte';
  import type { IconName } from '../../ui/icons';
  import LanguageChoice from '../../ui/LanguageChoice.svelte';
  import ThemeChoice from '../../ui/ThemeChoice.svelte';
  import type { SettingsTab } from './settings-tab';
  import type { DeviceSetup } from './setup';

  interface Props {
    devices: DeviceSetup;
    /** The tab that is shown first. */
    tab?: SettingsTab | undefined;
    onclose: () => void;
  }

  let { devices, tab = 'audio', onclose }: Props = $props();

  const TABS: { name: SettingsTab; icon: IconName; content: Snippet }[] = [
    { name: 'audio', icon: 'mic', content: audio },
    { name: 'video', icon: 'camera', content: video },
    { name: 'backgrounds', icon: 'background', content: backgrounds },
    { name: 'appearance', icon: 'globe', content: appearance },
  ];

  const { media } = $derived(devices);
  let current = $derived(tab);

  function onkeydown(event: KeyboardEvent, at: number): void {
    const to = { ArrowRight: at + 1, ArrowLeft: at - 1, Home: 0, End: -1 }[logicalKey(event)];
    const next = to === undefined ? undefined : TABS.at(to % TABS.length);
    if (next === undefined) return;
    event.preventDefault();
    current = next.name;
    document.getElementById(`settings-${current}`)?.focus();
  }
</script>

{#snippet audio()}
  <AudioSettings {media} />
{/snippet}

{#snippet video()}
  <SettingsPreview {media} />
  <DeviceSelect {media} kind="camera" />
  <QualityChoice {media} size={devices.cameraSize} />
{/snippet}

{#snippet backgrounds()}
  <BackgroundPicker backgrounds={devices.backgrounds} />
{/snippet}

{#snippet appearance()}
  <ThemeChoice />
  <LanguageChoice />
{/snippet}

<Dialog title={text.settings.title} name="settings" {onclose}>
  <div class="settings one-column">
    <div role="tablist" aria-label={text.settings.title}>
      {#each TABS as { name, icon }, index (name)}
        <button
          type="button"
          class="borderless quiet"
          role="tab"
          id="settings-{name}"
          aria-selected={name === current}
          aria-controls="settings-panel"
          tabindex={name === current ? 0 : -1}
          data-testid="settings-{name}"
          onclick={() => (current = name)}
          onkeydown={(event) => onkeydown(event, index)}
        >
          <Icon name={icon} size={20} />
          {text.settings.tabs[name]}
        </button>
      {/each}
    </div>
    <div class="one-column" role="tabpanel" id="settings-panel" aria-labelledby="settings-{current}">
      {@render TABS.find(({ name }) => name === current)?.content()}
    </div>
  </div>
</Dialog>

<style>
  .settings {
    gap: 1.1rem;
    width: 32rem;
    max-width: 100%;
  }

  [role='tablist'] {
    display: flex;
    flex-wrap: wrap;
    box-shadow: inset 0 -1px var(--line);
  }

  button {
    display: grid;
    flex: 1 1 auto;
    justify-items: center;
    gap: 0.15rem;
    padding: 0.4rem 0.25rem 0.6rem;
    border-radius: 0;
    font-size: clamp(0.75rem, 3.2vw, 0.9rem);
    font-weight: 550;
    outline-offset: -3px;
  }

  button:hover {
    color: var(--text);
  }

  button[aria-selected='true'] {
    padding-block-end: calc(0.6rem - 3px);
    border-block-end: 3px solid var(--accent);
    color: var(--text);
  }

  [role='tabpanel'] {
    align-content: start;
    gap: 1rem;
    /* The same height for all tabs, so that the row of tabs doesn't move under the pointer. */
    height: min(32rem, 100dvh - 13rem);
    min-height: 8rem;
    /* Leaves room for focus outlines. */
    margin: -6px;
    padding: 6px;
    overflow-y: auto;
  }
</style>
