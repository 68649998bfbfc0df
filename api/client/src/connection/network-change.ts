// Tells when the device gets onto another network. Browsers report that late or not at all, so it is only a hint.

/** What a page has, and Node.js lacks. Only Chromium has `connection`, and `type` only on Android and ChromeOS. */
export type Scope = Partial<EventTarget> & { navigator?: { connection?: EventTarget & { type?: string } } };

/** Returns a function that removes the listener. */
export function onNetworkChange(listener: () => void): () => void {
  const scope = globalThis as unknown as Scope;
  const connection = scope.navigator?.connection;
  let type = connection?.type;
  // This event also fires for each new estimate of the bandwidth.
  const changed = (): void => {
    if (connection?.type === type) return;
    type = connection?.type;
    if (type !== 'none') listener();
  };
  scope.addEventListener?.('online', listener);
  connection?.addEventListener('change', changed);
  return () => {
    scope.removeEventListener?.('online', listener);
    connection?.removeEventListener('change', changed);
  };
}
