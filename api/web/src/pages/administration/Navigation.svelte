<script lang="ts">
  // The links to the sections: a column beside the page, or on phones a list that a button opens.
  import { sectionLink } from '../../portal/administration/links';
  import { portalText } from '../../text/portal';
  import Icon from '../../ui/Icon.svelte';
  import { type SectionName, SECTIONS } from './sections';

  let { names, current }: { names: readonly SectionName[]; current: SectionName | undefined } = $props();

  const words = portalText.administration;
  const id = $props.id();
  let isOpen = $state(false);
</script>

<nav aria-label={words.title}>
  <button
    type="button"
    class="borderless"
    aria-expanded={isOpen}
    aria-controls={id}
    data-testid="admin-sections"
    onclick={() => (isOpen = !isOpen)}
  >
    <span class="quiet">{words.section}</span>
    <span class="wrap-text">{current === undefined ? '' : SECTIONS[current].title}</span>
    <Icon name={isOpen ? 'up' : 'down'} size={18} />
  </button>
  <ul {id} class="bare-list" class:open={isOpen}>
    {#each names as name (name)}
      <li>
        <a href={sectionLink(name)} aria-current={name === current ? 'page' : undefined} data-testid="admin-{name}">
          <Icon name={SECTIONS[name].icon} size={20} />{SECTIONS[name].title}
        </a>
      </li>
    {/each}
  </ul>
</nav>

<style>
  a,
  button {
    display: flex;
    align-items: center;
    gap: 0.6rem;
    min-height: 44px;
    padding: 0 0.75rem;
    border-radius: var(--radius-s);
    color: var(--text);
    font-size: 0.94rem;
    text-align: start;
    text-decoration: none;
  }

  a:hover {
    background: var(--sunken);
  }

  a[aria-current] {
    background: var(--sunken);
    box-shadow: inset calc(3px * var(--forward)) 0 var(--accent);
    font-weight: 650;
  }

  button {
    width: 100%;
    font-weight: 600;
  }

  @media (min-width: 861px) {
    nav {
      position: sticky;
      top: 1rem;
    }

    button {
      display: none;
    }
  }

  @media (max-width: 860px) {
    nav {
      border: 1px solid var(--line);
      border-radius: var(--radius-s);
      background: var(--surface);
    }

    ul {
      display: none;
      grid-template-columns: repeat(auto-fill, minmax(9rem, 1fr));
      padding: 0.4rem;
      border-top: 1px solid var(--line);
    }

    .open {
      display: grid;
    }
  }
</style>
