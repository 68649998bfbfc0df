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
