// Leaves the call of an element that was removed. Its frame was destroyed without warning, which the node can't tell
// from a reload, so it keeps the user's place. A hidden frame takes that place over and gives it up.
import type { FrameMessage, ParentMessage } from './messages';

const ALLOW = "camera 'none'; microphone 'none'; autoplay 'none'";
/** The frame may be unable to resume the call. The session then times out on the node. */
const TIMEOUT_MS = 15_000;

/** `src` and `state` are those of the destroyed frame. */
export function leaveWithoutElement(src: string, state: unknown): void {
  const { origin } = new URL(src);
  const frame = Object.assign(document.createElement('iframe'), { hidden: true, allow: ALLOW, src });
  const send = (message: ParentMessage): void => frame.contentWindow?.postMessage(message, origin);
  const receive = ({ source, origin: sender, data }: MessageEvent<FrameMessage | null>): void => {
    if (source !== frame.contentWindow || sender !== origin) return;
    if (data?.plenary === 'hello') send({ plenary: 'welcome', state });
    if (data?.plenary === 'ready') send({ plenary: 'leave' });
    if (data?.plenary === 'event' && data.type === 'left') finish();
  };
  const finish = (): void => {
    removeEventListener('message', receive);
    frame.remove();
  };
  addEventListener('message', receive);
  setTimeout(finish, TIMEOUT_MS);
  // Frameworks may own all of the body.
  document.documentElement.append(frame);
}
