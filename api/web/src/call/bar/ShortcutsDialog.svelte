<script lang="ts">
  // A dialog that lists the keyboard shortcuts.
  import { slideTexts } from '../../features/slides/texts.svelte';
  import { whiteboardsText } from '../../features/whiteboards/en';
  import { savePrefs } from '../../storage/prefs';
  import { text } from '../../text';
  import Dialog from '../../ui/Dialog.svelte';
  import { nameOf, works } from '../../ui/key-names';
  import type { ShortcutGroup } from '../../ui/shortcuts';
  import { singleKeys } from '../../ui/single-keys.svelte';
  import Switch from '../../ui/Switch.svelte';

  /** `hasSlides`: the user may present slides, whose tile handles its keys itself. */
  let { groups, hasSlides, onclose }: { groups: readonly ShortcutGroup[]; hasSlides: boolean; onclose: () => void } =
    $props();

  const slides = $derived({
    title: whiteboardsText.slides,
    shortcuts: [
      { keys: ['PageDown'], label: slideTexts.slides.next },
      { keys: ['PageUp'], label: slideTexts.slides.previous },
    ],
  });
  const working = $derived(
    [...groups, ...(hasSlides ? [slides] : [])]
      .map(({ title, shortcuts }) => ({
        title,
        shortcuts: shortcuts.flatMap((one) => (one.keys.some(works) ? { ...one, keys: one.keys.filter(works) } : [])),
      }))
      .filter(({ shortcuts }) => shortcuts.length > 0),
  );

  function setSingleKeys(on: boolean): Promise<boolean> {
    singleKeys.isOn = on;
    savePrefs({ singleKeys: on });
    return Promise.resolve(true);
  }
</script>

<Dialog title={text.shortcuts.title} name="shortcuts" {onclose}>
  <div class="groups">
    <div class="switch">
      <Switch label={text.shortcuts.singleKeys} on={singleKeys.isOn} testid="single-keys" onchange={setSingleKeys} />
    </div>
    {#each working as { title, shortcuts } (title)}
      <section>
        <h3 class="panel-hint">{title}</h3>
        <dl>
          {#each shortcuts as { keys, label } (label)}
            <div class="wrap-row">
              <dt>{label}</dt>
              <dd class="flex-row">
                {#each keys as key, index (key)}
                  {#if index > 0}<small class="quiet">{text.shortcuts.or}</small>{/if}<kbd dir="ltr">
                    {nameOf(key)}
                  </kbd>
                {/each}
              </dd>
            </div>
          {/each}
        </dl>
      </section>
    {/each}
  </div>
</Dialog>

<style>
  h3 {
    margin: 0 0 0.3rem;
    font-weight: 600;
  }

  .groups {
    display: grid;
    width: 43rem;
    max-width: 100%;
    grid-template-columns: repeat(auto-fit, minmax(min(18rem, 100%), 1fr));
    gap: 1.2rem 2.2rem;
  }

  .switch {
    grid-column: 1 / -1;
  }

  dl {
    margin: 0;
  }

  dl div {
    justify-content: space-between;
    gap: 0 1rem;
    min-height: 2.3rem;
    border-top: 1px solid var(--line);
  }

  dt {
    flex: 1 1 8rem;
  }

  dd {
    gap: 0.4rem;
    margin: 0;
  }

  kbd {
    min-width: 1.7rem;
    padding: 0.1rem 0.45rem;
    border: 1px solid var(--line);
    border-bottom-width: 2px;
    border-radius: 6px;
    background: var(--sunken);
    font: inherit;
    font-size: 0.86rem;
    text-align: center;
  }
</style>
