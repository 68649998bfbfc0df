<script lang="ts">
  // The field for the application that a key belongs to.
  import { keysText as words } from './en-portal';

  let { kind, required = false, value = $bindable() }: { kind: string; required?: boolean; value: string } = $props();

  const hint = $props.id();
</script>

<div class="field">
  <label class="field">
    <span>{required ? words.application : words.optionalApplication}</span>
    <input
      {required}
      maxlength="40"
      pattern="[a-z0-9._\-]+"
      dir="ltr"
      autocapitalize="none"
      spellcheck="false"
      aria-describedby={hint}
      data-testid="{kind}-application"
      bind:value
    />
  </label>
  <p class="field-hint" id={hint}>{words.applicationHint}</p>
</div>
