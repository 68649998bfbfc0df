<script lang="ts">
  // A list of the languages, each under its own name.
  import { text } from '../text';
  import { ownName } from '../text/locale';
  import { availableLanguages, chooseLanguage } from '../text/translation';

  /** An empty `value` stands for the browser's language. */
  let { value = $bindable(), testid }: { value: string; testid: string } = $props();

  const words = text.appearance;
  const IS_BY_MACHINE = import.meta.glob<boolean>('../text/languages/*.ts', {
    query: '?mark',
    import: 'isMachineTranslated',
    eager: true,
  });

  const nameOf = (tag: string): string =>
    IS_BY_MACHINE[`../text/languages/${tag}.ts`] ? words.machineTranslated(ownName(tag)) : ownName(tag);
  const ofBrowser = chooseLanguage(navigator.languages);
</script>

<label class="field">
  <span>{words.language}</span>
  <select bind:value data-testid={testid}>
    <option value="">{words.sameAsBrowser(ownName(ofBrowser))}</option>
    {#each availableLanguages as tag (tag)}<option value={tag}>{nameOf(tag)}</option>{/each}
  </select>
</label>
