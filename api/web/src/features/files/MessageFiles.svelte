<script lang="ts">
  // The files of a message.
  import type { FileInfo } from '@plenary/client';

  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import Confirmation from '../../ui/Confirmation.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { saveFrom } from '../../ui/save-file';
  import { filesText } from './en';
  import { fileError } from './file-errors';
  import FilePicture from './FilePicture.svelte';
  import { type ImageCache, isPicture } from './image-cache';

  interface Props {
    files: readonly FileInfo[];
    images: ImageCache;
    /** Gets the URL from which a file can be saved. */
    link: (file: string) => Promise<string>;
    /** Deletes a file. Undefined if the user may not. */
    ondelete?: ((file: string) => Promise<void>) | undefined;
  }

  let { files, images, link, ondelete }: Props = $props();

  const requests = new Requests(fileError);
  /** The id of the file that is about to be deleted. */
  let deleting = $state('');

  /** Uses the browser's own download, because the file may not fit in memory. */
  async function save({ id, name }: FileInfo): Promise<void> {
    saveFrom(await link(id), name);
  }

  function remove(id: string): void {
    deleting = '';
    if (ondelete) void requests.run(ondelete(id));
  }
</script>

<ul aria-label={filesText.attached} data-testid="message-files">
  {#each files as file (file.id)}
    <li>
      {#if isPicture(file)}<FilePicture {images} {file} />{/if}
      {#if deleting === file.id}
        <Confirmation
          question={filesText.confirmDelete(file.name)}
          confirm={text.controls.delete}
          testid="confirm-delete-file"
          onconfirm={() => remove(file.id)}
          oncancel={() => (deleting = '')}
        />
      {:else}
        <div class="file framed">
          <button
            type="button"
            class="borderless flex-row flex-fill hover-fill"
            aria-label={filesText.saveOf(`${file.name} ${filesText.size(file.size)}`)}
            title={filesText.save}
            data-testid="save-file"
            onclick={() => void requests.run(save(file))}
          >
            <Icon name="file" size={20} />
            <span class="wrap-text"><bdi>{file.name}</bdi> <small>{filesText.size(file.size)}</small></span>
            <Icon name="download" size={18} />
          </button>
          {#if ondelete}
            <button
              type="button"
              class="delete borderless flex-row quiet hover-fill"
              aria-label={filesText.deleteOf(file.name)}
              title={filesText.deleteOf(file.name)}
              data-testid="delete-file"
              onclick={() => (deleting = file.id)}
            >
              <Icon name="delete" size={18} />
            </button>
          {/if}
        </div>
      {/if}
    </li>
  {/each}
</ul>
{#if requests.error !== ''}<p class="panel-error" role="alert">{requests.error}</p>{/if}

<style>
  ul {
    margin: 0.2rem 0;
    padding: 0;
    list-style: none;
  }

  .file {
    display: flex;
    align-items: stretch;
    max-width: 24rem;
    margin-block: 0.2rem;
  }

  button {
    gap: 0.5rem;
    min-height: 44px;
    padding: 0.3rem 0.6rem;
    border-radius: var(--radius-s);
    text-align: start;
  }

  .delete {
    flex: none;
  }

  small {
    color: var(--quiet);
    font-size: 0.8rem;
    white-space: nowrap;
  }
</style>
