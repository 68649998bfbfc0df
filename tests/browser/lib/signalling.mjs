// A signalling connection without a browser or the client library.

/** Resolves to an open WebSocket to a node. */
export function openSocket(origin) {
  const socket = new WebSocket(`${origin.replace('http', 'ws')}/ws`);
  return new Promise((resolve, reject) => {
    socket.addEventListener('open', () => resolve(socket));
    socket.addEventListener('error', ({ error }) => reject(error));
  });
}
