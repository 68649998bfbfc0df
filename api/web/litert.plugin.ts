// Turns the loader of LiteRT's WebAssembly into an ES module, so that the background worker can bundle it. The package
// ships it as a classic script, which a module worker can't load.
import type { Plugin } from 'vite';

export function litert(): Plugin {
  return {
    name: 'litert',
    transform: {
      filter: { id: /@litertjs\/core\/wasm\/\w+\.js(?:\?v=\w+)?$/u },
      handler(code) {
        const end = code.indexOf('// Export using a UMD style export');
        if (end < 0) this.error('This version of LiteRT is different: adapt litert.plugin.ts.');
        // Only the branches for Node.js require modules.
        const loader = code.slice(0, end).replace(/require\("node:\w+"\)/gu, 'undefined');
        return { code: `${loader}export default ModuleFactory;`, map: null };
      },
    },
  };
}
