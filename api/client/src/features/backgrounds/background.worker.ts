// The worker of a background effect. It finds the person in each frame and replaces the rest.
import { Compositor } from './compositor';
import type { Frame, WorkerReply, WorkerRequest } from './messages';
import { loadSegmenters } from './segmenter';

let compositor: Compositor | undefined;
let queue = Promise.resolve();

async function handle(request: WorkerRequest): Promise<Frame | undefined> {
  switch (request.type) {
    case 'load':
      compositor = new Compositor(await loadSegmenters(request.files));
      return undefined;
    case 'background':
      compositor?.setBackground(request.background);
      return undefined;
    case 'frame':
      try {
        return await compositor?.compose(request.frame, request.size, request.reusesMask);
      } finally {
        request.frame.close();
      }
    case 'wait':
      return new Promise((resolve) => setTimeout(() => resolve(undefined), request.ms));
  }
}

function reply(message: WorkerReply): void {
  self.postMessage(message, { transfer: message.frame === undefined ? [] : [message.frame] });
}

self.onmessage = ({ data }: MessageEvent<WorkerRequest>) => {
  queue = queue
    .then(async () => reply({ frame: await handle(data) }))
    .catch((error) => reply({ error: String(error) }));
};
