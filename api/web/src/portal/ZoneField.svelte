<script lang="ts">
  // Chooses a time zone from a list, which typing narrows down.
  import { text } from '../text';
  import { portalText } from '../text/portal';
  import { isComposing } from '../ui/composing';
  import { matchingZones, zoneChoices, zoneName, type ZoneChoice } from './zones';

  interface Props {
    label: string;
    value: string;
    testid: string;
    /** Offers the browser's zone, whose value is empty. */
    isOptional?: boolean;
  }

  let { label, value = $bindable(), testid, isOptional = false }: Props = $props();

  const id = $props.id();
  const ofBrowser: ZoneChoice = {
    id: '',
    name: text.appearance.sameAsBrowser(zoneName(new Intl.DateTimeFormat().resolvedOptions().timeZone)),
    detail: '',
  };

  let field: HTMLInputElement | undefined = $state();
  /** Loaded when the list first opens, because naming all zones takes a moment. */
  let all = $state.raw<readonly ZoneChoice[]>([]);
  let isOpen = $state(false);
  /** Undefined while the field shows the chosen zone. */
  let typed = $state<string | undefined>();
  const choices = $derived(isOpen ? matchingZones(all, typed ?? '') : []);
  let active = $state(0);

  function open(): void {
    if (all.length === 0) all = [...(isOptional ? [ofBrowser] : []), ...zoneChoices(value)];
    if (!isOpen)
      active = Math.max(
        0,
        all.findIndex((one) => one.id === value),
      );
    isOpen = true;
  }

  function type(written: string): void {
    typed = written;
    open();
    active = 0;
  }

  function close(choice?: ZoneChoice): void {
    [value, isOpen, typed] = [choice?.id ?? value, false, undefined];
    // A form learns of a choice by the mouse as it does of typing.
    if (choice !== undefined) field?.form?.dispatchEvent(new Event('input'));
  }

  function onkeydown(event: KeyboardEvent): void {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (isComposing(event) || (!isOpen && step === undefined)) return;
    if (!isOpen) open();
    else if (step !== undefined) active = Math.max(0, Math.min(choices.length - 1, active + step));
    else if (event.key === 'Enter') close(choices[active]);
    else if (event.key === 'Escape') close();
    else return;
    event.preventDefault();
  }

  /** Leaving the field takes what the user has found by typing, which would otherwise be lost without a word. */
  const onblur = (): void => close(typed?.trim() ? choices[active] : undefined);

  $effect(() => {
    if (choices.length > 0) document.getElementById(`${id}-${String(active)}`)?.scrollIntoView({ block: 'nearest' });
  });
</script>

<div class="zones">
  <label class="field">
    <span>{label}</span>
    <input
      role="combobox"
      autocomplete="off"
      spellcheck="false"
      aria-autocomplete="list"
      aria-controls={id}
      aria-expanded={choices.length > 0}
      aria-activedescendant={choices.length > 0 ? `${id}-${active}` : undefined}
      data-testid={testid}
      bind:this={field}
      bind:value={() => typed ?? (value === '' ? ofBrowser.name : zoneName(value)), type}
      onfocus={() => field?.select()}
      onclick={open}
      {onkeydown}
      {onblur}
    />
  </label>
  <!-- The field handles the keyboard, and keeps the focus during a click. -->
  <div class="results outlined" role="presentation" hidden={!isOpen} onmousedown={(event) => event.preventDefault()}>
    <ul {id} class="bare-list" role="listbox" tabindex="-1" aria-label={label} hidden={choices.length === 0}>
      {#each choices as choice, index (choice.id)}
        <!-- svelte-ignore a11y_click_events_have_key_events -->
        <li id="{id}-{index}" role="option" aria-selected={index === active} onclick={() => close(choice)}>
          {choice.name}<small class="quiet">{choice.detail}</small>
        </li>
      {/each}
    </ul>
    <p class="quiet" role="status">{isOpen && choices.length === 0 ? portalText.administration.noMatch : ''}</p>
  </div>
</div>

<style>
  .zones {
    position: relative;
  }

  .results {
    position: absolute;
    inset-inline: 0;
    z-index: 2;
    margin-top: 4px;
    overflow: hidden;
    box-shadow: var(--lift);
  }

  ul {
    max-height: 16rem;
    overflow-y: auto;
  }

  li,
  p:not(:empty) {
    display: grid;
    padding: 0.4rem 0.9rem;
  }

  li:hover,
  [aria-selected='true'] {
    background: var(--sunken);
    cursor: pointer;
  }
</style>
