// Connects a call in a frame to `<plenary-meeting>`: reports its events, and carries out the commands.
import { embeddingText } from '../features/embedding/en';
import type { ParentPage } from '../features/embedding/parent-page';
import { callToResume, stateToKeep } from '../features/embedding/resume';
import type { InterruptedCall } from '../storage/interrupted-call';
import type { Call } from './call.svelte';

export class Embedded {
  /** The call that a reload has interrupted. */
  readonly interrupted: InterruptedCall | undefined;

  constructor(
    private readonly parent: ParentPage,
    private readonly meeting: string,
    state: unknown,
  ) {
    this.interrupted = callToResume(meeting, state);
  }

  /** Call this once the page shows its preview. `resuming` returns the call that the page is about to rejoin. */
  follow(call: Call, resuming: () => InterruptedCall | undefined): void {
    const { parent } = this;
    // These effects last as long as the page.
    $effect.root(() => {
      $effect(() => parent.send({ plenary: 'keep', state: stateToKeep(this.meeting, resuming() ?? call.interrupted) }));
      this.#reportPresence(call);
      this.#reportParticipants(call);
      this.#acceptCommands(call, resuming);
    });
  }

  #acceptCommands(call: Call, resuming: () => InterruptedCall | undefined): void {
    let mustLeave = $state(false);
    this.parent.listen((message) => {
      if (message.plenary === 'leave') mustLeave = true;
      if (message.plenary === 'mute')
        void (message.device === 'camera' ? call.devices.setCamera(false) : call.devices.setMic(false));
      this.parent.send({ plenary: 'ack' });
    });
    this.parent.send({ plenary: 'ready' });
    $effect(() => {
      // A join has to finish first, or the node would keep the place that the user had before a reload.
      const isJoining = resuming() !== undefined || (call.phase === 'joining' && !call.waiting && !call.queue);
      if (!mustLeave || isJoining) return;
      mustLeave = false;
      if (call.isJoined) void call.meeting.leave();
      else if (call.interrupted) call.cancelJoin();
    });
  }

  #reportPresence(call: Call): void {
    let wasJoined = false;
    let lostDevices = this.interrupted !== undefined && this.interrupted.devices === undefined;
    $effect(() => {
      const participantId = call.roster.selfId;
      if (participantId === undefined || call.isJoined === wasJoined) return;
      wasJoined = call.isJoined;
      if (!wasJoined) {
        const reason = call.waitsAgain ? 'waiting' : (call.close?.code ?? 'left');
        this.parent.send({ plenary: 'event', type: 'left', detail: { reason } });
        return;
      }
      this.parent.send({ plenary: 'event', type: 'joined', detail: { participantId } });
      const { micOn, cameraOn } = call.devices.media;
      if (lostDevices && !micOn && !cameraOn)
        call.notices.show({ key: 'devices-off', title: embeddingText.devicesOff, text: '' });
      lostDevices = false;
    });
  }

  #reportParticipants(call: Call): void {
    let sent = '';
    $effect(() => {
      const participants = [...call.roster.participants.values()].map(({ id, name, role }) => ({ id, name, role }));
      const detail = { count: call.roster.count, participants };
      // The roster also changes with every mute and raised hand.
      const current = call.isJoined ? JSON.stringify(detail) : '';
      if (call.isJoined && current !== sent) this.parent.send({ plenary: 'event', type: 'participants', detail });
      sent = current;
    });
  }
}
