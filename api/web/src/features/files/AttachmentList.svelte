<script lang="ts">
  // The attachments of an unsent message, with their upload progress.
  import Icon from '../../ui/Icon.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import EncryptionNote from '../encryption/EncryptionNote.svelte';
  import type { Attachment, Attachments } from './attachments.svelte';
  import { filesText } from './en';
  import { fileError } from './file-errors';
  import { isPicture } from './image-cache';
  import Picture from './Picture.svelte';

  let { attachments }: { attachments: Attachments } = $props();

  const uploading = $derived(
    attachments.list.filter(({ stored, error }) => stored === undefined && error === undefined).length,
  );

  const hasPicture = ({ file: { type, size } }: Attachment): boolean => isPicture({ media_type: type, size });
</script>

<ul aria-label={filesText.attached} data-testid="attachments">
  {#each attachments.list as attachment (attachment)}
    {@const { file, sent, stored, error } = attachment}
    <li class="flex-row">
      <div class="icon centred">
        {#if hasPicture(attachment)}<Picture {file} alt="" />{:else}<Icon name="file" size={20} />{/if}
      </div>
      <div class="about flex-column flex-fill">
        <bdi class="truncate">{file.name}</bdi>
        {#if error !== undefined}
          <small class="small-print error-text" role="alert">{fileError(error)}</small>
        {:else if stored === undefined}
          <progress value={sent} aria-label={filesText.uploading(file.name)}></progress>
        {:else}
          <small class="small-print" data-testid="uploaded">{filesText.size(file.size)}</small>
        {/if}
      </div>
      {#if error !== undefined}
        <IconButton
          icon="again"
          size={18}
          label={filesText.tryAgain(file.name)}
          look="hover-fill quiet"
          testid="upload-again"
          onclick={() => void attachment.finish()}
        />
      {/if}
      <IconButton
        icon="close"
        size={18}
        label={stored === undefined ? filesText.cancel(file.name) : filesText.remove(file.name)}
        look="hover-fill quiet"
        testid="remove-attachment"
        onclick={() => attachments.remove(attachment)}
      />
    </li>
  {/each}
</ul>
{#if attachments.list.length > 0}<EncryptionNote about="files" />{/if}
<p class="visually-hidden" role="status">
  {uploading > 0
    ? filesText.allUploading(uploading)
    : attachments.list.length > 0
      ? filesText.allReady(attachments.list.length)
      : ''}
</p>

<style>
  ul {
    flex: 0 1 auto;
    min-height: 0;
    max-height: 12rem;
    margin: 0 0 0.4rem;
    padding: 0;
    overflow: auto;
    list-style: none;
  }

  li {
    gap: 0.5rem;
    min-height: 44px;
  }

  .icon {
    flex: none;
    width: 36px;
    height: 36px;
    overflow: hidden;
    border-radius: var(--radius-s);
    background: var(--sunken);
  }

  .about {
    font-size: 0.86rem;
  }

  progress {
    width: 100%;
    height: 6px;
    margin-top: 3px;
    accent-color: var(--accent);
  }
</style>
