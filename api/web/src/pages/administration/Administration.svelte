<script lang="ts">
  // The administration: its navigation, and one of its sections.
  import Loaded from '../../portal/Loaded.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import Portal from '../../portal/Portal.svelte';
  import { nameOf, signIn } from '../../portal/session';
  import { ROOT } from '../../rest/link';
  import { text } from '../../text';
  import { portalText } from '../../text/portal';
  import Navigation from './Navigation.svelte';
  import { sectionNamed, SECTIONS, sectionsOf } from './sections';

  let { section }: { section: string } = $props();

  const words = portalText.administration;
  const current = $derived(sectionNamed(section));
  // The section's code loads while the portal finds out who is signed in.
  const page = $derived(current === undefined ? undefined : { name: current, loading: SECTIONS[current].load() });
</script>

<Portal section="administration" title={page === undefined ? words.title : SECTIONS[page.name].title}>
  {#snippet children(session)}
    {#if session.me.user_type === 'admin'}
      {@const names = sectionsOf(session.me)}
      <div class="columns one-column">
        <Navigation {names} {current} />
        <div class="stack">
          {#if page === undefined}
            <PageHeader title={text.app.pageNotFound} description={words.noSuchSection} />
          {:else if names.includes(page.name)}
            <Loaded promise={page.loading}>
              {#snippet children({ default: Section })}<Section {session} />{/snippet}
            </Loaded>
          {:else}
            <PageHeader title={words.onlyOperators} description={words.onlyOperatorsHint} />
          {/if}
        </div>
      </div>
    {:else}
      <div class="stack" data-testid="not-administrator">
        <PageHeader title={words.onlyAdministrators} description={words.onlyAdministratorsHint(nameOf(session.me))} />
        <div class="control-row">
          <a class="button" href={ROOT}>{text.app.home}</a>
          <button type="button" class="button plain" data-testid="sign-in" onclick={signIn}>
            {words.otherAccount}
          </button>
        </div>
      </div>
    {/if}
  {/snippet}
</Portal>

<style>
  .columns {
    align-items: start;
    gap: 1rem 2rem;
  }

  .columns > .stack {
    gap: 1.25rem;
  }

  @media (min-width: 861px) {
    .columns {
      grid-template-columns: 11.5rem minmax(0, 1fr);
    }
  }
</style>
