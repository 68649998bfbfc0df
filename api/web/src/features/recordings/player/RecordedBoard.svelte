<script lang="ts">
  // A recorded whiteboard as it was at the playback position.
  import { recordingsText } from '../en-portal';
  import { boardAfter, linesUntil, slideOf, type Board, type Line } from './timeline';

  interface Props {
    lines: readonly Line[];
    position: number;
    label: string;
    onerror: () => void;
  }

  let { lines, position, label, onerror }: Props = $props();

  const [WIDTH, HEIGHT] = [1920, 1080];

  let canvas: HTMLCanvasElement | undefined = $state();
  /** The number of elements in the visible picture. */
  let drawn: number | undefined = $state();
  const count = $derived(linesUntil(lines, position));
  const board = $derived(boardAfter(lines.slice(0, count)));
  const slide = $derived(slideOf(board));
  let wanted: Board | undefined;
  let isDrawing = false;

  /** Draws one picture at a time. While the user drags the seek bar, the positions in between are skipped. */
  async function draw(): Promise<void> {
    isDrawing = true;
    try {
      const { drawBoard } = await import('./draw-board');
      while (wanted !== undefined) {
        const next = wanted;
        wanted = undefined;
        const picture = await drawBoard(next, WIDTH, HEIGHT);
        canvas?.getContext('2d')?.drawImage(picture, 0, 0);
        drawn = next.elements.length;
      }
    } finally {
      isDrawing = false;
    }
  }

  $effect(() => {
    wanted = board;
    if (!isDrawing) draw().catch(onerror);
  });
</script>

<div role="img" aria-label={label} data-testid="recorded-whiteboard" data-elements={drawn}>
  <canvas width={WIDTH} height={HEIGHT} bind:this={canvas}></canvas>
</div>
{#if slide}
  <p class="visually-hidden" data-testid="recorded-slide">{recordingsText.player.slide(slide.page)} {slide.text}</p>
{/if}

<style>
  div,
  canvas {
    position: absolute;
    width: 100%;
    height: 100%;
  }

  div {
    background: #ffffff;
  }

  canvas {
    object-fit: contain;
  }
</style>
