// The sections of the administration. Each is loaded on demand.
import { type CurrentUser, isClusterAdministrator } from '@plenary/client';
import type { Component } from 'svelte';

import { invitationsText, usersText } from '../../features/accounts/en-portal';
import { trendsText } from '../../features/analytics/en-portal';
import { auditText } from '../../features/audit/en-portal';
import { brandingText } from '../../features/branding/en-portal';
import { jobsText } from '../../features/jobs/en-portal';
import { keysText } from '../../features/keys/en-portal';
import { outboxText } from '../../features/mail/en-portal';
import { allMeetingsText } from '../../features/meetings/en-portal';
import { clusterText } from '../../features/nodes/en-portal';
import { integrationsText } from '../../features/platforms/en-portal';
import { policiesText } from '../../features/policies/en-portal';
import { retentionText } from '../../features/privacy/en-portal';
import { singleSignOnText } from '../../features/profiles/en-portal';
import { usageText } from '../../features/quotas/en-portal';
import { allStreamsText } from '../../features/streams/en-portal';
import { webhooksText } from '../../features/webhooks/en-portal';
import type { Session } from '../../portal/session';
import type { IconName } from '../../ui/icons';

interface Section {
  title: string;
  icon: IconName;
  load: () => Promise<{ default: Component<{ session: Session }> }>;
}

/** In the order of the navigation. The first one is the page at `/admin`. */
export const SECTIONS = {
  users: { title: usersText.title, icon: 'people', load: () => import('../../features/accounts/Users.svelte') },
  invitations: {
    title: invitationsText.title,
    icon: 'send',
    load: () => import('../../features/accounts/Invitations.svelte'),
  },
  sso: {
    title: singleSignOnText.title,
    icon: 'lock',
    load: () => import('../../features/profiles/SingleSignOn.svelte'),
  },
  policies: {
    title: policiesText.title,
    icon: 'settings',
    load: () => import('../../features/policies/Policies.svelte'),
  },
  meetings: {
    title: allMeetingsText.title,
    icon: 'camera',
    load: () => import('../../features/meetings/AllMeetings.svelte'),
  },
  streams: {
    title: allStreamsText.title,
    icon: 'globe',
    load: () => import('../../features/streams/AllStreams.svelte'),
  },
  analytics: { title: trendsText.title, icon: 'poll', load: () => import('../../features/analytics/Trends.svelte') },
  usage: { title: usageText.title, icon: 'file', load: () => import('../../features/quotas/Usage.svelte') },
  audit: { title: auditText.title, icon: 'shield', load: () => import('./AuditSection.svelte') },
  retention: {
    title: retentionText.title,
    icon: 'clock',
    load: () => import('../../features/privacy/Retention.svelte'),
  },
  outbox: { title: outboxText.title, icon: 'mail', load: () => import('../../features/mail/Outbox.svelte') },
  jobs: { title: jobsText.title, icon: 'again', load: () => import('../../features/jobs/Jobs.svelte') },
  integrations: {
    title: integrationsText.title,
    icon: 'tools',
    load: () => import('../../features/platforms/Integrations.svelte'),
  },
  keys: { title: keysText.title, icon: 'key', load: () => import('./KeysSection.svelte') },
  webhooks: { title: webhooksText.title, icon: 'link', load: () => import('../../features/webhooks/Webhooks.svelte') },
  branding: {
    title: brandingText.title,
    icon: 'edit',
    load: () => import('../../features/branding/BrandingSettings.svelte'),
  },
  cluster: { title: clusterText.title, icon: 'server', load: () => import('../../features/nodes/Cluster.svelte') },
} satisfies Record<string, Section>;

export type SectionName = keyof typeof SECTIONS;

const NAMES = Object.keys(SECTIONS) as SectionName[];

/** The section with this name in a path. The name is empty for `/admin`. */
export function sectionNamed(name: string): SectionName | undefined {
  return name === '' ? NAMES[0] : NAMES.find((one) => one === name);
}

/** The sections that an administrator can open. */
export function sectionsOf(me: CurrentUser): SectionName[] {
  return NAMES.filter((name) => name !== 'cluster' || isClusterAdministrator(me));
}
