<script lang="ts">
  // The audit trail, with the labels that each feature declares in its `en-audit.ts`.
  import Audit from '../../features/audit/Audit.svelte';
  import type { AuditLabels } from '../../features/audit/en-portal';
  import type { Session } from '../../portal/session';
  import { translated } from '../../text/translation';

  let { session }: { session: Session } = $props();

  const FILES = import.meta.glob<AuditLabels>('../../features/*/en-audit.ts', { eager: true });
  /** The order in the list of actions. Other features follow these. */
  const FIRST = [
    'meetings participants moderation recordings captions chat files polls questions whiteboards breakouts',
    'accounts privacy scheduling codes branding keys livekit webhooks mail nodes',
  ].flatMap((names) => names.split(' ').map((name) => `../../features/${name}/en-audit.ts`));

  const english: AuditLabels = { groups: {}, actions: {} };
  for (const file of [...FIRST, ...Object.keys(FILES)]) {
    Object.assign(english.groups, FILES[file]?.groups);
    Object.assign(english.actions, FILES[file]?.actions);
  }
</script>

<Audit {session} labels={translated('audit', english)} />
