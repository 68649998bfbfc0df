// The URL of a bundled worker.
declare module '*?worker&url' {
  const url: string;
  export default url;
}

// The URL of a bundled file, such as a model.
declare module '*?url' {
  const url: string;
  export default url;
}

// The loader of LiteRT's WebAssembly, as `litert.plugin.ts` exports it.
declare module '@litertjs/core/wasm/*.js' {
  const createRuntime: unknown;
  export default createRuntime;
}
