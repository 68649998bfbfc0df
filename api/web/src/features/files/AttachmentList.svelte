<script lang="ts">
  // The attachments of an unsent message, with their upload progress.
  import Icon from '../../ui/Icon.svelte';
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
    <li>
      <div class="icon">
        {#if hasPicture(attachment)}<Picture {file} alt="" />{:else}<Icon name="file" size={20} />{/if}
      </div>
      <div class="about">
        <bdi class="truncate">{file.name}</bdi>
        {#if error !== undefined}
          <small role="alert">{fileError(error)}</small>
        {:else if stored === undefined}
          <progress value={sent} aria-label={filesText.uploading(file.name)}></progress>
        {:else}
          <small data-testid="uploaded">{filesText.size(file.size)}</small>
        {/if}
      </div>
      {#if error !== undefined}
        <button
          type="button"
          class="icon-button"
          aria-label={filesText.tryAgain(file.name)}
          title={filesText.tryAgain(file.name)}
          data-testid="upload-again"
          onclick={() => void attachment.finish()}
        >
          <Icon name="again" size={18} />
        </button>
      {/if}
      <button
        type="button"
        class="icon-button"
        aria-label={stored === undefined ? filesText.cancel(file.name) : filesText.remove(file.name)}
        title={stored === undefined ? filesText.cancel(file.name) : filesText.remove(file.name)}
        data-testid="remove-attachment"
        onclick={() => attachments.remove(attachment)}
      >
        <Icon name="close" size={18} />
      </button>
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
    display: flex;
    align-items: center;
    gap: 0.5rem;
    min-height: 44px;
  }

  .icon {
    display: grid;
    flex: none;
    place-items: center;
    width: 36px;
    height: 36px;
    overflow: hidden;
    border-radius: var(--radius-s);
    background: var(--sunken);
  }

  .about {
    display: flex;
    flex: 1;
    flex-direction: column;
    min-width: 0;
    font-size: 0.86rem;
  }

  progress {
    width: 100%;
    height: 6px;
    margin-top: 3px;
    accent-color: var(--accent);
  }

  small {
    color: var(--quiet);
    font-size: 0.8rem;
  }

  [role='alert'] {
    color: var(--danger);
  }

  button {
    flex: none;
    width: 40px;
    height: 40px;
    color: var(--quiet);
  }

  button:hover {
    background: var(--sunken);
  }
</style>
