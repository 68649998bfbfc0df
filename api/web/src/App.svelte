<script lang="ts">
  // Shows the page for the current URL. There is no client-side routing: each navigation loads a new document, and
  // ends a call. All pages that a call doesn't need are loaded on demand.
  import type { Embedded } from './call/embedded.svelte';
  import CodePage from './pages/CodePage.svelte';
  import Landing from './pages/Landing.svelte';
  import Lazy from './pages/Lazy.svelte';
  import Meeting from './pages/Meeting.svelte';
  import { usesJoinLink } from './rest/join-link';
  import { ROOT, routeOf } from './rest/link';
  import { loadPrefs } from './storage/prefs';
  import { isFramed } from './storage/store';
  import { text } from './text';
  import { brand } from './ui/brand/brand.svelte';
  import Message from './ui/Message.svelte';

  const route = routeOf(location.pathname, location.hash);
  brand.restore();
  // These pages load the branding once they know the tenant.
  if (route.page !== 'code' && route.page !== 'lti')
    void brand.load('meeting' in route && route.meeting ? { meeting_id: route.meeting } : undefined);
  const isSignedIn = loadPrefs().account !== '';
  // Reload on a fragment change, since these links differ only in the fragment.
  if (route.page === 'reset' || location.pathname.startsWith(`${ROOT}invite`))
    addEventListener('hashchange', () => location.reload());

  const meeting = 'meeting' in route && ['meeting', 'recap', 'recordings'].includes(route.page) ? route.meeting : '';
  let hasEntered = $state(!meeting || !(isFramed || usesJoinLink(meeting)));
  let embedded = $state.raw<Embedded | undefined>();

  function onready(frame: Embedded | undefined): void {
    embedded = frame;
    hasEntered = true;
  }
</script>

{#if meeting && !hasEntered}
  <Lazy page={import('./pages/IntegrationGate.svelte')} props={{ meeting, onready }} />
{:else if route.page === 'code'}
  <CodePage code={route.code} />
{:else if route.page === 'meeting'}
  <Meeting meeting={route.meeting} {embedded} />
{:else if route.page === 'landing' && isSignedIn}
  <Lazy page={import('./features/agenda/Home.svelte')} props={{}} />
{:else if route.page === 'past'}
  <Lazy page={import('./features/agenda/Past.svelte')} props={{}} />
{:else if route.page === 'all-recordings'}
  <Lazy page={import('./features/agenda/AllRecordings.svelte')} props={{}} />
{:else if route.page === 'landing'}
  <Landing />
{:else if route.page === 'recap'}
  <Lazy page={import('./pages/recap/Recap.svelte')} props={{ meeting: route.meeting }} />
{:else if route.page === 'recordings'}
  <Lazy
    page={import('./features/recordings/Recordings.svelte')}
    props={{ meeting: route.meeting, recording: route.recording }}
  />
{:else if route.page === 'schedule'}
  <Lazy page={import('./features/scheduling/Schedule.svelte')} props={{ meeting: route.meeting }} />
{:else if route.page === 'details'}
  <Lazy page={import('./features/scheduling/Details.svelte')} props={{ meeting: route.meeting }} />
{:else if route.page === 'login'}
  <Lazy page={import('./pages/account/Login.svelte')} props={{ invitation: route.invitation }} />
{:else if route.page === 'reset'}
  <Lazy page={import('./features/profiles/Reset.svelte')} props={{}} />
{:else if route.page === 'lti-login'}
  <Lazy page={import('./features/lti/LtiLogin.svelte')} props={{}} />
{:else if route.page === 'lti'}
  <Lazy page={import('./features/lti/LtiPage.svelte')} props={{}} />
{:else if route.page === 'account'}
  <Lazy page={import('./pages/account/Account.svelte')} props={{}} />
{:else if route.page === 'administration'}
  <Lazy page={import('./pages/administration/Administration.svelte')} props={{ section: route.section }} />
{:else}
  <Message title={text.app.pageNotFound} details={text.app.pageNotFoundHint}>
    <a class="button" href={ROOT}>{text.app.home}</a>
  </Message>
{/if}
