// Adapts LiteRT, the runtime of the segmentation model, to the background worker.
import type { Plugin } from 'vite';

/** The package ships the loader of its WebAssembly as a classic script, which a module worker can't import. */
function asModule(code: string): string {
  // Only the branches for Node.js require modules.
  return code
    .replace(/\/\/ Export using a UMD style.*/su, 'export default ModuleFactory;')
    .replace(/require\("node:\w+"\)/gu, 'undefined');
}

/** LiteRT would open a device on the fastest GPU, although the model runs on the CPU. */
function withoutGpu(code: string): string {
  return code.replace('await createDefaultWebGpuDevice()', 'null');
}

export function litert(): Plugin {
  return {
    name: 'litert',
    transform: {
      filter: { id: /@litertjs\/core\/(?:wasm|dist)\/\w+\.js(?:\?v=\w+)?$/u },
      handler(code, id) {
        const changed = id.includes('/core/wasm/') ? asModule(code) : withoutGpu(code);
        if (changed === code) this.error('This version of LiteRT is different: adapt litert.plugin.ts.');
        return { code: changed, map: null };
      },
    },
  };
}
