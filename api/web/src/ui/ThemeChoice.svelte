<script lang="ts">
  // Chooses the theme for this browser.
  import { loadPrefs, savePrefs } from '../storage/prefs';
  import { text } from '../text';

  const words = text.appearance;
  const THEMES = ['system', 'light', 'dark'] as const;

  let theme = $state(loadPrefs().theme);

  function apply(): void {
    savePrefs({ theme });
    dispatchEvent(new CustomEvent('themechoice', { detail: theme }));
  }
</script>

<label class="field">
  <span>{words.theme}</span>
  <select bind:value={theme} onchange={apply} data-testid="theme-choice">
    {#each THEMES as one (one)}<option value={one}>{words.themes[one]}</option>{/each}
  </select>
</label>
