<script lang="ts">
  // Reminds muted users that they are muted when they talk. The level is measured locally; no audio is sent.
  import { measureLevel } from '../../devices/level-meter';
  import { SpeechDetector } from '../../devices/speech';
  import type { Permissions } from '../../features/moderation/permissions.svelte';
  import { text } from '../../text';
  import type { Notices } from '../../ui/notices.svelte';
  import { singleKeys } from '../../ui/single-keys.svelte';
  import type { DeviceControls } from './controls.svelte';

  let { devices, permissions, notices }: { devices: DeviceControls; permissions: Permissions; notices: Notices } =
    $props();

  /** The minimum time between hints, since the user may be talking to someone in the same room. */
  const PAUSE_MS = 30_000;
  const KEY = 'muted';

  let last = -Infinity;

  function show(): void {
    if (performance.now() - last < PAUSE_MS) return;
    last = performance.now();
    const hasKeys = singleKeys.isOn && !matchMedia('(hover: none)').matches;
    const hint = hasKeys ? text.controls.howToUnmute : text.controls.tapToUnmute;
    notices.show({
      key: KEY,
      title: text.controls.mutedHint,
      text: permissions.denial('unmute') ?? hint,
      run: () => void devices.chooseMic(true),
    });
  }

  $effect(() => {
    const { microphone, micOn } = devices.media;
    if (microphone === undefined || micOn || permissions.settings.disabled.includes('audio')) return;
    const detector = new SpeechDetector();
    const stop = measureLevel(microphone, (level) => {
      if (detector.handleLevel(level, performance.now())) show();
    });
    return () => {
      stop();
      notices.dismiss(KEY);
    };
  });
</script>
