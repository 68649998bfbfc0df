<script lang="ts">
  // The drawings on a recorded whiteboard or slide, as they were at the playback position.
  import { recordingsText } from '../en-portal';
  import { boardAfter, linesUntil, type Board, type Line } from './timeline';

  interface Props {
    lines: readonly Line[];
    position: number;
    /** The canvas then has the shape of the view, which is that of the slide's image. */
    isOnSlide: boolean;
    onerror: () => void;
  }

  let { lines, position, isOnSlide, onerror }: Props = $props();

  /** The composite's stage. The server leaves out the drawings beyond it. */
  const STAGE = { width: 64, height: 45 };
  /** The canvas's longer side, in pixels. */
  const SIDE = 1600;

  let canvas: HTMLCanvasElement | undefined = $state();
  /** The number of elements in the visible picture. */
  let drawn: number | undefined = $state();
  const count = $derived(linesUntil(lines, position));
  const board = $derived(boardAfter(lines.slice(0, count)));
  let wanted: Board | undefined;
  let isDrawing = false;

  /** Draws one picture at a time. While the user drags the seek bar, the positions in between are skipped. */
  async function draw(): Promise<void> {
    isDrawing = true;
    try {
      const { drawBoard } = await import('./draw-board');
      while (wanted !== undefined && canvas) {
        const next = wanted;
        wanted = undefined;
        const shape = isOnSlide ? next.view : STAGE;
        const scale = SIDE / Math.max(shape.width, shape.height);
        const [width, height] = [Math.round(shape.width * scale), Math.round(shape.height * scale)];
        const picture = await drawBoard(next, width, height);
        // Setting the size also clears the canvas.
        if (canvas) Object.assign(canvas, { width, height }).getContext('2d')?.drawImage(picture, 0, 0);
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

<div role="img" aria-label={recordingsText.player.whiteboard} data-testid="recorded-whiteboard" data-elements={drawn}>
  <canvas bind:this={canvas}></canvas>
</div>

<style>
  div,
  canvas {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    object-fit: contain;
  }
</style>
