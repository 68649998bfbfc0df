<script lang="ts">
  // Plays one video slot for the whole session. The element is placed over the tile of the slot's participant, and
  // moves when the slot switches.
  //
  // A participant must never appear under someone else's name, not even for one frame. But browsers render video
  // frames on their own schedule and notify the page afterwards. So before a switch, a canvas with the current
  // participant's last frames covers the video. The library's gate (`media/gate.ts`) holds back the next participant's
  // frames until the canvas is visible.
  //
  // The canvas also shows the next participant's first frame. It is painted together with the names on the tiles,
  // whereas on a busy machine video frames can reach the screen later than reported.
  import { onVideoFrame, playStream } from '@plenary/client';
  import { untrack } from 'svelte';

  import type { Rect } from '../../ui/rect';

  interface Props {
    stream: MediaStream;
    mid: string;
    /** The position of the tile; undefined while the slot is empty. */
    rect: Rect | undefined;
    /** For a shared screen, the position of the picture in the tile. Other videos are cropped to the tile. */
    picture: Rect | undefined;
    /** The slot is about to switch to another source. */
    frozen: boolean;
    /** The video element may already show the next source. */
    uncertain: boolean;
    /** Called with the video's aspect ratio. */
    onratio: (ratio: number) => void;
    /** Called for each displayed frame. Returns true if this frame completes a switch. */
    onframe: (rtpTimestamp: number | undefined) => boolean;
    /** The participant whose name is on the tile. */
    participant: string | undefined;
    /** The participant in a frame; undefined when that is unknown. */
    participantinframe: (rtpTimestamp: number | undefined) => string | undefined;
  }

  let { stream, mid, rect, picture, frozen, uncertain, onratio, onframe, participant, participantinframe }: Props =
    $props();

  let video: HTMLVideoElement | undefined = $state();
  /** Derived, so that playback restarts only when the stream changes, and not when other slot properties do. */
  const played = $derived(stream);
  let canvas: HTMLCanvasElement | undefined = $state();

  /** The participant whose frame is drawn on the canvas. */
  let drawn: string | undefined;
  /** The slot has switched, and only the first frame of the new source was shown so far. */
  let justSwitched = $state(false);
  /** The canvas is visible instead of the video. */
  const covered = $derived(frozen || justSwitched);

  $effect(() => {
    if (!frozen || video === undefined) return;
    const element = video;
    untrack(() => startCanvas(element));
  });

  function startCanvas(element: HTMLVideoElement): void {
    if (canvas === undefined) return;
    canvas.width = element.videoWidth;
    canvas.height = element.videoHeight;
    drawn = undefined;
    updateCanvas(element, true);
  }

  /**
   * Draws the current video frame on the canvas if it shows the participant named on the tile. A frame of an unknown
   * participant is drawn only on the `first` call, or while the video cannot have switched to the next source yet.
   */
  function updateCanvas(element: HTMLVideoElement, first: boolean): void {
    const context = canvas?.getContext('2d');
    if (!context) return;
    if (element.readyState >= HTMLMediaElement.HAVE_CURRENT_DATA) {
      // The video may have advanced since the last callback, so read the timestamp from the frame itself.
      const frame = currentFrame(element);
      const inFrame = participantinframe(frame?.metadata().rtpTimestamp);
      if (inFrame === participant || (inFrame === undefined && (first || !uncertain))) {
        context.drawImage(frame ?? element, 0, 0);
        drawn = participant;
      }
      frame?.close();
    }
    if (drawn !== participant) context.clearRect(0, 0, context.canvas.width, context.canvas.height);
  }

  type FrameWithMetadata = VideoFrame & { metadata: () => { rtpTimestamp?: number } };

  /** The frame that a video shows. Undefined in Firefox and Safari, which don't expose its timestamp. */
  function currentFrame(element: HTMLVideoElement): FrameWithMetadata | undefined {
    if (!('VideoFrame' in window) || !('metadata' in VideoFrame.prototype)) return undefined;
    try {
      return new VideoFrame(element) as FrameWithMetadata;
    } catch {
      // A video can report data and have no frame.
      return undefined;
    }
  }

  $effect(() => {
    if (video !== undefined) return playStream(video, played);
  });

  $effect(() => {
    const element = video;
    if (element === undefined) return;
    return onVideoFrame(element, (rtpTimestamp) => {
      // Without a timestamp, `onframe` is expensive, so call it only when the slot may have switched.
      justSwitched = (rtpTimestamp !== undefined || uncertain) && onframe(rtpTimestamp);
      if (justSwitched) startCanvas(element);
      else if (frozen) updateCanvas(element, false);
    });
  });
</script>

<div
  class="slot"
  style:inset-inline-start="{rect?.left ?? 0}px"
  style:top="{rect?.top ?? 0}px"
  style:width="{rect?.width ?? 16}px"
  style:height="{rect?.height ?? 9}px"
  class:screen={picture !== undefined}
  style:--picture={picture && `${picture.top}px auto auto ${picture.left}px`}
  style:--width={picture && `${picture.width}px`}
  style:--height={picture && `${picture.height}px`}
>
  <video
    bind:this={video}
    autoplay
    playsinline
    muted
    aria-hidden="true"
    data-slot-mid={mid}
    onresize={({ currentTarget }) => onratio(currentTarget.videoWidth / currentTarget.videoHeight)}
    class:transparent={rect === undefined || covered}
  ></video>
  <canvas bind:this={canvas} aria-hidden="true" data-copy-of={mid} class:hidden={rect === undefined || !covered}
  ></canvas>
</div>

<style>
  .slot {
    position: absolute;
    z-index: 1;
    pointer-events: none;
  }

  video,
  canvas {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    border-radius: var(--radius-m);
    object-fit: cover;
  }

  .screen {
    overflow: hidden;
    border-radius: var(--radius-m);
  }

  .screen > * {
    inset: var(--picture);
    width: var(--width);
    height: var(--height);
    border-radius: 0;
    object-fit: contain;
  }

  .hidden {
    visibility: hidden;
  }

  /* Avoid `visibility: hidden`, because browsers report frames only for videos that they render. */
  .transparent {
    opacity: 0;
  }
</style>
