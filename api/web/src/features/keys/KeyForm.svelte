<script lang="ts">
  // The form for a new key of any kind.
  import type { Snippet } from 'svelte';

  import { administrationError } from '../../portal/administration/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { portalText } from '../../text/portal';
  import { keysText as words } from './en-portal';

  interface Props {
    kind: string;
    /** The label of the submit button. */
    submit?: string;
    onsave: (name: string) => Promise<void>;
    oncancel: () => void;
    /** A field beside the name. */
    beside?: Snippet;
    children?: Snippet;
  }

  let { kind, submit = words.create, onsave, oncancel, beside, children }: Props = $props();

  const requests = new Requests(administrationError);
  let name = $state('');

  function onsubmit(event: SubmitEvent): void {
    event.preventDefault();
    void requests.create(() => onsave(name));
  }
</script>

<form class="stack" {onsubmit}>
  <div class="form-row">
    <label class="field">
      <span>{words.name}</span>
      <input
        required
        maxlength="100"
        pattern=".*\S.*"
        placeholder={words.namePlaceholder}
        data-testid="{kind}-name"
        bind:value={name}
        {@attach (field) => field.focus()}
      />
    </label>
    {@render beside?.()}
  </div>
  {@render children?.()}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  <div class="control-row">
    <button type="submit" class="button small" data-testid="save-{kind}">{submit}</button>
    <button type="button" class="button plain small" onclick={oncancel}>{portalText.administration.cancel}</button>
  </div>
</form>
