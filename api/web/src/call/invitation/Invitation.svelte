<script lang="ts">
  // The ways to invite others: the meeting's link, its code, the system's share sheet, and the telephone.
  import { onMount } from 'svelte';

  import EncryptionNote from '../../features/encryption/EncryptionNote.svelte';
  import DialInDetails from '../../features/telephone/DialInDetails.svelte';
  import { telephoneText } from '../../features/telephone/en-live';
  import { loadTexts } from '../../features/telephone/texts';
  import { text } from '../../text';
  import { Copier } from '../../ui/copier.svelte';
  import Icon from '../../ui/Icon.svelte';
  import type { Call } from '../call.svelte';
  import { codeIn } from './code';
  import { passwordLink } from './password-link';

  let { call }: { call: Call } = $props();

  const { link, meetingName, permissions, telephone } = $derived(call);
  const words = text.invitation;
  const copier = new Copier(text.call.copyLinkYourself);
  const canShare = 'share' in navigator;
  const code = $derived(codeIn(link));
  const PasswordLink = $derived(passwordLink.module?.default);
  $effect(() => {
    // Try again if the prefetch has failed.
    if (permissions.settings.has_password && !PasswordLink) void passwordLink.load();
  });
  onMount(() => void telephone.load());

  function share(): void {
    // The promise is rejected when the user closes the share sheet.
    navigator.share({ title: meetingName, url: link }).catch(() => undefined);
  }
</script>

<div class="invitation one-column">
  <p class="quiet">{link.includes('#') ? words.hintWithKey : words.hint}</p>
  <p class="link" dir="ltr" data-testid="invitation-link">{link}</p>
  {#if !link.includes('#')}<EncryptionNote about="passphrase" />{/if}
  <div class="control-row">
    <button type="button" class="button small" data-testid="copy-invitation" onclick={() => void copier.copy(link)}>
      <Icon name={copier.isCopied ? 'check' : 'copy'} size={18} />
      <span aria-live="polite">{copier.isCopied ? text.call.linkCopied : text.call.copyLink}</span>
    </button>
    {#if canShare}
      <button type="button" class="button plain small" data-testid="share-invitation" onclick={share}>
        <Icon name="share" size={18} />{words.share}
      </button>
    {/if}
  </div>
  {#if permissions.settings.has_password && PasswordLink}
    {#key permissions.isRegularHost}
      <PasswordLink {link} links={permissions.isRegularHost ? call.meeting.hostControls : undefined} />
    {/key}
  {/if}
  {#if code !== undefined}
    <dl>
      <dt class="quiet">{words.code}</dt>
      <dd dir="ltr" data-testid="invitation-code">{code}</dd>
    </dl>
  {/if}
  {#if telephone.dialIn}
    {#await loadTexts() then}
      <h3>{telephoneText.title}</h3>
      <DialInDetails dialIn={telephone.dialIn} />
    {/await}
  {/if}
</div>

<style>
  .invitation {
    --note-margin: 0;
    gap: 0.7rem;
    font-size: 0.92rem;
  }

  .link {
    padding: 0.55rem 0.7rem;
    border-radius: var(--radius-s);
    background: var(--sunken);
    overflow-wrap: anywhere;
    user-select: all;
  }

  button {
    flex: 1 0 auto;
  }

  h3 {
    margin: 0;
    padding-top: 0.7rem;
    border-top: 1px solid var(--line);
    font-size: 1em;
  }

  dl {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    justify-content: space-between;
    gap: 0 0.7rem;
    margin: 0;
  }

  dd {
    margin: 0;
    font-size: 1.05rem;
    font-weight: 600;
    letter-spacing: 0.03em;
    user-select: all;
  }
</style>
