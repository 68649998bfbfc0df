<script lang="ts">
  // The audit trail, with the labels that each feature declares in its `en-audit.ts`.
  import Audit from '../../features/audit/Audit.svelte';
  import type { AuditLabels } from '../../features/audit/en-portal';
  import type { Session } from '../../portal/session';
  import { translated } from '../../text/translation';

  let { session }: { session: Session } = $props();

  const FILES = import.meta.glob<AuditLabels>('../../features/*/en-audit.ts', { eager: true });
  /** The order in the list of actions. Other features follow these. */
  const ORDER = `meetings participants moderation recordings captions chat files polls questions whiteboards notes
    breakouts accounts policies privacy scheduling codes branding keys platforms livekit webhooks mail nodes`.split(
    /\s+/,
  );
  const rank = (path: string): number => {
    const place = ORDER.findIndex((name) => path.includes(`/${name}/`));
    return place < 0 ? ORDER.length : place;
  };

  const english: AuditLabels = { groups: {}, actions: {} };
  for (const [, { groups, actions }] of Object.entries(FILES).sort(([one], [other]) => rank(one) - rank(other))) {
    Object.assign(english.groups, groups);
    Object.assign(english.actions, actions);
  }
</script>

<Audit {session} labels={translated('audit', english)} />
