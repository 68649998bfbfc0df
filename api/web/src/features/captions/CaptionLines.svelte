<script lang="ts">
  // Captions at the lower edge of a video. They are light on dark in every theme, as on television.
  import type { CaptionSize } from '../../storage/prefs';
  import { captionsText } from './en';

  interface Line {
    name: string;
    text: string;
    /** The line can still change. */
    isInterim?: boolean;
  }

  let { lines, size }: { lines: readonly Line[]; size: CaptionSize } = $props();
</script>

{#if lines.length > 0}
  <div class="captions {size}" role="region" aria-label={captionsText.label} data-testid="caption-lines">
    <!-- A long text is clipped at the top, so that the latest words stay visible. -->
    <div class="lines">
      {#each lines as line, index (index)}
        {@const name = line.name || captionsText.unknownSpeaker}
        <p class="break-anywhere" class:interim={line.isInterim} dir="auto">
          {#if line.name !== lines[index - 1]?.name}<strong><bdi>{name}</bdi>:</strong>{/if}{line.text}
        </p>
      {/each}
    </div>
  </div>
{/if}

<style>
  .captions {
    position: absolute;
    z-index: 12;
    inset-inline: 0;
    /* `--covered` is the height of the notices of a call. */
    bottom: var(--captions-bottom, max(0.8rem, var(--covered, 0px)));
    display: flex;
    flex-direction: column-reverse;
    width: fit-content;
    max-width: min(52rem, calc(100% - 1rem));
    max-height: var(--captions-max, min(8.2em, 60%));
    margin: 0 auto;
    padding: 0.3em 0.7em;
    overflow: hidden;
    border-radius: var(--radius-s);
    background: rgb(12 15 20 / 82%);
    color: #ffffff;
    font-size: 1.25rem;
    line-height: 1.35;
    pointer-events: none;
  }

  .small {
    font-size: 1rem;
  }

  .large {
    font-size: 1.7rem;
  }

  .huge {
    font-size: 2.3rem;
  }

  /* Use a smaller font on phones, so that the same number of words fits. */
  @media (max-width: 560px), (max-height: 480px) {
    .captions {
      font-size: 1rem;
    }

    .small {
      font-size: 0.86rem;
    }

    .large {
      font-size: 1.25rem;
    }

    .huge {
      font-size: 1.6rem;
    }
  }

  strong {
    margin-inline-end: 0.35em;
    color: #a5beff;
    font-weight: 600;
  }

  .interim {
    opacity: 0.85;
  }
</style>
