<script lang="ts">
  // Chooses between sharp text and smooth motion for the screen that is being shared.
  import { setScreenContent, type ScreenContent } from '@plenary/client';

  import { videoQualityText } from './en';

  let { screen }: { screen: MediaStreamTrack } = $props();

  const CONTENTS: ScreenContent[] = ['text', 'motion'];
  const name = $props.id();

  let content = $derived<ScreenContent>(screen.contentHint === 'motion' ? 'motion' : 'text');

  function choose(chosen: ScreenContent): void {
    content = chosen;
    setScreenContent(screen, chosen);
  }
</script>

<div role="radiogroup" aria-label={videoQualityText.screenContent} title={videoQualityText.screenContent}>
  {#each CONTENTS as one (one)}
    <label class="flex-row" data-testid="screen-{one}">
      <input type="radio" {name} checked={one === content} onchange={() => choose(one)} />
      {videoQualityText.screenContents[one]}
    </label>
  {/each}
</div>

<style>
  div {
    display: flex;
    flex-wrap: wrap;
    gap: 2px;
    padding: 2px;
    border-radius: var(--radius-s);
    background: var(--sunken);
  }

  label {
    gap: 0.4rem;
    min-height: 36px;
    padding-inline: 0.6rem;
    border-radius: calc(var(--radius-s) - 2px);
    cursor: pointer;
  }

  label:has(:checked) {
    background: var(--surface);
  }

  input {
    margin: 0;
    accent-color: var(--accent);
  }
</style>
