<script lang="ts">
  // The public page of a live stream. In a frame, it shows only the player.
  import { onMount } from 'svelte';

  import { localeOf } from '../../../text/locale';
  import { accentsOf } from '../../../ui/brand/colours';
  import Icon from '../../../ui/Icon.svelte';
  import { texts } from '../texts';
  import { urlOf } from './files';
  import { Player } from './player.svelte';

  let { language }: { language: string } = $props();

  const words = texts.watch;
  const isEmbedded = window.self !== window.top;
  const product = document.title;
  let video: HTMLVideoElement;
  let player = $state.raw<Player | undefined>();
  let muted = $state(true);

  const status = $derived(player?.status);
  const branding = $derived(status?.branding);
  const title = $derived(status?.title ?? words.title);
  const accents = $derived(branding?.colour ? accentsOf(branding.colour, 'dark') : undefined);
  const shown = $derived.by(() => {
    if (player?.hasPicture) return 'live';
    if (player?.isUnsupported) return 'unsupported';
    return status === undefined || status.state === 'live' ? 'loading' : status.state;
  });

  function unmute(): void {
    muted = false;
    video.focus();
  }

  onMount(() => void (player = new Player(video)));
</script>

<svelte:head><title>{title}</title></svelte:head>

<div class="page" style:--accent={accents?.accent} style:--accent-strong={accents?.strong}>
  <header class={isEmbedded ? 'visually-hidden' : 'bar'}>
    {#if branding?.logo_url}<img src={urlOf(branding.logo_url)} alt="" />{/if}
    <strong dir="auto">{branding?.name ?? product}</strong>
    <h1 dir="auto">{title}</h1>
    {#if shown === 'live'}<span class="badge">{words.live}</span>{/if}
  </header>
  <main data-testid="watch" data-state={shown}>
    <video autoplay playsinline controls={shown === 'live'} aria-label={title} bind:muted bind:this={video}></video>
    <div class={shown === 'live' ? 'visually-hidden' : 'message'} role="status">
      {#if shown !== 'live'}<Icon
          name={shown === 'waiting' ? 'clock' : shown === 'invalid' ? 'link' : 'globe'}
          size={40}
        />{/if}
      <p>{words[shown]}</p>
      {#if shown === 'waiting' && status?.starts_at}
        <time class="quiet" datetime={status.starts_at}>
          {new Date(status.starts_at).toLocaleString(localeOf(language), { dateStyle: 'full', timeStyle: 'short' })}
        </time>
      {/if}
    </div>
    {#if shown === 'live' && muted}
      <button type="button" class="button" data-testid="unmute" onclick={unmute}>
        <Icon name="sound-off" size={20} />{words.unmute}
      </button>
    {/if}
  </main>
  {#if !isEmbedded && branding?.links.length}
    <footer class="bar">
      {#each branding.links as { url, label }, place (place)}<a href={url} target="_blank" rel="noopener">
          {label}
        </a>{/each}
    </footer>
  {/if}
</div>

<style>
  .page {
    display: flex;
    flex-direction: column;
    height: 100%;
  }

  .bar {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0.3rem 1rem;
    padding: 0.7rem 1rem;
  }

  footer {
    justify-content: center;
    font-size: 0.875rem;
  }

  img {
    max-width: 8rem;
    height: 2rem;
    padding: 2px;
    border-radius: 6px;
    background: var(--logo-ground);
    object-fit: contain;
  }

  strong {
    color: var(--accent);
  }

  h1 {
    min-width: 0;
    font-size: 1.1rem;
    letter-spacing: normal;
  }

  .badge {
    padding: 0.1rem 0.7rem;
    border-radius: 1rem;
    background: var(--danger);
    color: var(--on-danger);
    font-size: 0.875rem;
    font-weight: 600;
  }

  main {
    position: relative;
    flex: 1;
    background: #000000;
  }

  video,
  .message {
    position: absolute;
    width: 100%;
    height: 100%;
    outline-offset: -3px;
  }

  .message {
    display: grid;
    place-content: center;
    justify-items: center;
    gap: 0.8rem;
    padding: 1rem;
    background: var(--surface);
    font-size: 1.15rem;
    text-align: center;
  }

  button {
    position: absolute;
    inset-block-start: 1rem;
    inset-inline-start: 1rem;
  }
</style>
