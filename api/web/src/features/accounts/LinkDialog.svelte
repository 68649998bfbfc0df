<script lang="ts">
  // Shows a personal link that an administrator passes on.
  import CopyButton from '../../portal/CopyButton.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { invitationsText as words } from './en-portal';

  let { title, hint, link, onclose }: { title: string; hint: string; link: string; onclose: () => void } = $props();
</script>

<Dialog {title} name="link" {onclose}>
  <div class="stack">
    <p class="wrap-text">{hint}</p>
    <input
      class="text-input"
      readonly
      value={link}
      aria-label={words.link}
      data-testid="personal-link"
      onfocus={({ currentTarget }) => currentTarget.select()}
    />
    <div class="control-row">
      <CopyButton value={link} label={words.copy} />
      <button type="button" class="button plain small" onclick={onclose}>{words.done}</button>
    </div>
  </div>
</Dialog>

<style>
  .stack {
    width: 30rem;
    max-width: 100%;
  }
</style>
