// The call's controls in the browser's own interface, such as its picture-in-picture window (Media Session).

export interface CallActions {
  togglemicrophone?: () => void;
  togglecamera?: () => void;
  hangup?: () => void;
  /** Chromium also calls this when the user switches to another tab, if they allow it. */
  enterpictureinpicture?: () => void;
}

/** Few browsers have these methods, and older ones return no promise. */
type CallSession = Partial<
  Record<'setMicrophoneActive' | 'setCameraActive', (on: boolean) => Promise<void> | undefined>
>;

/** Registers the actions that the browser supports, until the returned function is called. */
export function handleCallActions(actions: CallActions): () => void {
  const register = (action: string, handler: (() => void) | null): void => {
    try {
      navigator.mediaSession.setActionHandler(action as MediaSessionAction, handler);
    } catch {
      // The browser doesn't know this action.
    }
  };
  for (const [action, handler] of Object.entries(actions)) register(action, handler as () => void);
  return () => Object.keys(actions).forEach((action) => register(action, null));
}

/** Tells the browser which devices are on, for the icons of its controls. */
export function showCallState({ microphone, camera }: Record<'microphone' | 'camera', boolean>): void {
  // Safari mutes the devices themselves in these calls, and would not unmute them without a click.
  if ('audioSession' in navigator) return;
  const session = navigator.mediaSession as unknown as CallSession | undefined;
  session?.setMicrophoneActive?.(microphone)?.catch(() => undefined);
  session?.setCameraActive?.(camera)?.catch(() => undefined);
}
