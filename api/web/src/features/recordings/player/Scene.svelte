<script lang="ts">
  // What a recording shows at the playback position: the speaker, alone or beside a screen, slide or whiteboard.
  import Avatar from '../../../ui/Avatar.svelte';
  import { recordingsText } from '../en-portal';
  import { ELEMENTS } from './element-pool.svelte';
  import { idOf, type Medium } from './media';
  import type { Playback } from './playback.svelte';
  import RecordedBoard from './RecordedBoard.svelte';
  import { titleOfTrack } from './titles';

  let { playback }: { playback: Playback } = $props();

  const words = recordingsText.player;

  const { scene, slide, shown } = $derived(playback);
  /** The composite or a chosen track, which replaces everything else. */
  const only = $derived(shown.find(({ kind, name }) => kind === 'composite' || name === playback.chosen));
  const board = $derived(scene?.whiteboard ?? null);
  const isDeck = $derived(playback.layout.slides.some(({ whiteboard }) => whiteboard === board));
  const hasStage = $derived(only === undefined && (board !== null || Boolean(scene?.screen)));
  const timeline = $derived(board === null ? null : (playback.layout.whiteboards[board]?.name ?? null));
  const speaker = $derived(scene?.speaker ? (scene.speaker.participant_name ?? words.unknown) : undefined);
  const name = $derived(
    only === undefined ? speaker : only.kind === 'composite' ? undefined : titleOfTrack(playback.recording, only),
  );

  const placeOf = (medium: Medium | undefined): string =>
    !hasStage ? 'whole' : medium?.kind === 'screen' ? 'stage' : 'tile';
  /** An element is synced as soon as its state changes, or it would be wrong until the next tick. */
  const update = (): void => playback.update();
</script>

{#if only === undefined && scene !== undefined}
  <!-- A clip covers these once it has a frame. -->
  <div class="{placeOf(undefined)} centred">
    {#if speaker !== undefined}<Avatar
        name={speaker}
        size={hasStage ? '2.5rem' : '5rem'}
      />{:else if !hasStage}{words.noVideo}{/if}
  </div>
  {#if scene.screen}
    <div class="stage centred"><bdi>{words.screen(scene.screen.participant_name ?? words.unknown)}</bdi></div>
  {:else if board !== null}
    {@const picture = slide?.picture ? playback.slides.of(slide.picture) : undefined}
    {@const lines = timeline === null ? undefined : playback.timelines.of(timeline)}
    <div class="stage centred" class:paper={slide ? !slide.picture : !isDeck}>
      {#if picture !== undefined}
        <img src={picture} alt="" data-testid="slide-picture" data-page={slide?.page} />
      {:else if slide}
        <bdi aria-hidden="true">{slide.title}</bdi>
      {/if}
      {#if timeline !== null && lines !== undefined}
        <!-- The drawings of one slide must never be seen on the next. -->
        {#key `${timeline} ${String(slide?.page)}`}
          <RecordedBoard
            {lines}
            position={playback.moment}
            isOnSlide={slide !== undefined}
            onerror={() => playback.leaveOut(idOf(playback.links.content, timeline))}
          />
        {/key}
      {/if}
    </div>
  {/if}
{/if}
{#each ELEMENTS as tag, index (index)}
  {@const medium = playback.loaded[index]?.medium}
  {@const events = {
    onerror: ({ target }: Event) => void playback.fail(index, (target as HTMLMediaElement).error),
    onloadedmetadata: update,
    oncanplay: update,
    onseeked: update,
    onplaying: update,
    onwaiting: update,
  }}
  {#if tag === 'audio'}
    <!-- The server mixes the sound as it is read, so a page that is only opened shouldn't load it. -->
    <audio preload="metadata" data-medium={medium?.name} {...events} {@attach playback.attach(index)}></audio>
  {:else}
    <video
      preload="auto"
      playsinline
      class={placeOf(medium)}
      class:shown={shown.some(({ id }) => id === medium?.id)}
      data-medium={medium?.name}
      data-kind={medium?.kind}
      {...events}
      {@attach playback.attach(index)}
    ></video>
  {/if}
{/each}
{#if name !== undefined}
  <div class={placeOf(undefined)}><span class="truncate" data-testid="shown-name"><bdi>{name}</bdi></span></div>
{/if}
{#if slide}<p class="visually-hidden" data-testid="recorded-slide">{words.slide(slide.page)} {slide.text}</p>{/if}

<style>
  .whole,
  .stage,
  .tile,
  img {
    position: absolute;
    top: 0;
    left: 0;
    width: 100%;
    height: 100%;
    object-fit: contain;
    /* The browser's menu would offer to save the video. */
    pointer-events: none;
  }

  .stage {
    width: 80%;
  }

  .tile {
    left: 80%;
    width: 20%;
    height: 20%;
  }

  .paper {
    background: #ffffff;
    color: #0c0f14;
  }

  video {
    /* Transparent rather than hidden, so that the next video is already decoded. */
    opacity: 0;
  }

  .shown {
    opacity: 1;
  }

  span {
    position: absolute;
    top: 0.7rem;
    left: 0.7rem;
    max-width: calc(100% - 1.4rem);
    padding: 0.2rem 0.7rem;
    border-radius: var(--radius-s);
    background: var(--shade);
    font-size: 0.92rem;
  }

  .tile span {
    top: 100%;
    left: 0;
    max-width: 100%;
    background: none;
    font-size: 0.8rem;
  }

  @media (max-width: 560px) {
    .stage {
      width: 100%;
      height: 75%;
    }

    .tile {
      top: 75%;
      left: 0;
      width: 33.4%;
      height: 25%;
    }

    .tile span {
      top: 0;
      left: 100%;
      max-width: 140%;
    }
  }
</style>
