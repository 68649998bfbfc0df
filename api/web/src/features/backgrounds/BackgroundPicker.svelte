<script lang="ts">
  // Lets the user choose a background, with a live preview.
  //
  // The choices are toggle buttons. With radio buttons, the arrow keys would pass over "None" and show the room.
  import { onMount, untrack, type Snippet } from 'svelte';

  import type { BackgroundChoice } from '../../storage/prefs';
  import Icon from '../../ui/Icon.svelte';
  import BackgroundPreview from './BackgroundPreview.svelte';
  import { Backgrounds } from './backgrounds.svelte';
  import { BUILT_IN } from './choices';
  import { backgroundsText } from './en';
  import { addOwnImage, listOwnImages, MAX_OWN_IMAGES, removeOwnImage, type OwnImage } from './own-images';

  let { backgrounds }: { backgrounds: Backgrounds } = $props();

  const EFFECTS = [
    { choice: 'none', icon: 'block' },
    { choice: 'light', icon: 'blur-light' },
    { choice: 'strong', icon: 'blur' },
  ] as const;
  const IMAGES = Object.keys(BUILT_IN) as (keyof typeof BUILT_IN)[];

  let own = $state.raw<OwnImage[]>([]);
  let error = $state('');
  let isAdding = $state(false);
  let wantsTrial = $state(false);
  /** A second use of the camera, which nobody else sees, while the camera is off in the meeting. */
  let trial = $state.raw<Backgrounds | undefined>();
  let fileField: HTMLInputElement | undefined = $state();
  let addButton: HTMLButtonElement | undefined = $state();

  const hasTrial = $derived(wantsTrial && !backgrounds.media.cameraOn);

  onMount(async () => void (own = await listOwnImages()));

  function runTrial(): () => void {
    trial = Backgrounds.trial();
    const { media } = trial;
    return () => {
      media.close();
      trial = undefined;
    };
  }

  $effect(() => (hasTrial ? untrack(runTrial) : undefined));

  function choose(choice: BackgroundChoice): void {
    error = '';
    backgrounds.choose(choice);
    trial?.choose(choice);
  }

  function browse(): void {
    error = own.length < MAX_OWN_IMAGES ? '' : backgroundsText.tooMany(MAX_OWN_IMAGES);
    if (error === '' && !isAdding) fileField?.click();
  }

  async function add({ currentTarget }: { currentTarget: HTMLInputElement }): Promise<void> {
    const file = currentTarget.files?.[0];
    // Otherwise, choosing the same file again would cause no event.
    currentTarget.value = '';
    if (file === undefined) return;
    isAdding = true;
    const added = await addOwnImage(file).finally(() => (isAdding = false));
    if (typeof added === 'string') return void (error = backgroundsText[added]);
    own = [...own, added];
    choose(added.id);
  }

  async function remove({ id }: OwnImage): Promise<void> {
    error = '';
    // A blur keeps the room hidden.
    if (backgrounds.choice === id) choose('strong');
    addButton?.focus();
    await removeOwnImage(id);
    own = own.filter((image) => image.id !== id);
  }

  function show(image: HTMLImageElement, file: Blob): () => void {
    const url = (image.src = URL.createObjectURL(file));
    return () => URL.revokeObjectURL(url);
  }
</script>

{#snippet option(choice: BackgroundChoice, label: string, content: Snippet, testid: string = choice)}
  <button
    type="button"
    class="tile"
    aria-pressed={backgrounds.choice === choice}
    aria-label={label}
    title={label}
    data-testid="background-{testid}"
    onclick={() => choose(choice)}
  >
    {@render content()}
    {#if backgrounds.choice === choice}<span class="chosen centred"><Icon name="check" size={14} /></span>{/if}
  </button>
{/snippet}

<div class="picker one-column" data-testid="background-picker">
  <BackgroundPreview backgrounds={trial ?? backgrounds} isPrivate={trial !== undefined} />
  {#if !backgrounds.media.cameraOn}
    <label class="trial flex-row">
      <input type="checkbox" bind:checked={wantsTrial} data-testid="background-trial" />
      {backgroundsText.showPreview}
    </label>
  {/if}
  <div class="choices" role="group" aria-label={backgroundsText.title}>
    {#each EFFECTS as { choice, icon } (choice)}
      {#snippet content()}<Icon name={icon} size={22} />{backgroundsText.choices[choice]}{/snippet}
      {@render option(choice, backgroundsText.choices[choice], content)}
    {/each}
    <button
      bind:this={addButton}
      type="button"
      class="tile add"
      aria-busy={isAdding}
      data-testid="background-add"
      onclick={browse}
    >
      <Icon name="plus" size={22} />{backgroundsText.addImage}
    </button>
    <p class="error" class:visually-hidden={error === ''} role="alert" data-testid="background-error">{error}</p>
    {#each own as image, index (image.id)}
      {#snippet content()}<img class="fill-parent" alt="" {@attach (element) => show(element, image.file)} />{/snippet}
      <div class="own">
        {@render option(image.id, backgroundsText.ownImage(index + 1), content, 'own')}
        <button
          type="button"
          class="remove centred"
          aria-label={backgroundsText.removeImage(index + 1)}
          title={backgroundsText.removeImage(index + 1)}
          data-testid="background-remove"
          onclick={() => void remove(image)}
        >
          <Icon name="close" size={14} />
        </button>
      </div>
    {/each}
    {#each IMAGES as name (name)}
      {#snippet content()}<img class="fill-parent" src={BUILT_IN[name]} alt="" />{/snippet}
      {@render option(name, backgroundsText.choices[name], content)}
    {/each}
  </div>
  <p class="hint quiet">{backgroundsText.hint}</p>
  <input bind:this={fileField} type="file" accept="image/*" hidden data-testid="background-file" onchange={add} />
</div>

<style>
  .picker {
    gap: 0.55rem;
  }

  .trial {
    justify-self: center;
    gap: 0.5rem;
    min-height: 2rem;
    font-size: 0.9rem;
  }

  .choices {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(5.4rem, 1fr));
    gap: 0.55rem;
  }

  .own {
    position: relative;
    display: grid;
  }

  .tile {
    position: relative;
    display: grid;
    place-content: center;
    justify-items: center;
    gap: 0.1rem;
    min-height: 3.9rem;
    padding: 0.25rem;
    overflow: clip;
    border: 2px solid transparent;
    border-radius: var(--radius-s);
    background: var(--sunken);
    font-size: 0.78rem;
    font-weight: 550;
    line-height: 1.15;
    overflow-wrap: anywhere;
  }

  .add {
    border: 2px dashed var(--line);
    background: none;
  }

  .tile:hover {
    border-color: var(--quiet);
  }

  .tile[aria-pressed='true'] {
    border-color: var(--accent);
  }

  .tile[aria-busy='true'] {
    opacity: 0.6;
  }

  img {
    width: 100%;
    height: 100%;
    object-fit: cover;
  }

  .chosen,
  .remove {
    position: absolute;
    border-radius: 50%;
  }

  .chosen {
    inset-block-start: 3px;
    inset-inline-start: 3px;
    width: 18px;
    height: 18px;
    background: var(--accent);
    color: var(--on-accent);
  }

  .remove {
    inset-block-start: -4px;
    inset-inline-end: -4px;
    width: 26px;
    height: 26px;
    padding: 0;
    border: 1px solid var(--line);
    background: var(--surface);
  }

  .hint,
  .error {
    font-size: 0.85rem;
    line-height: 1.4;
  }

  .error {
    grid-column: 1 / -1;
    color: var(--danger);
  }
</style>
