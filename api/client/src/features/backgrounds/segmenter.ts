// Runs MediaPipe's selfie segmentation with LiteRT on the CPU, so it needs neither WebGL nor WebGPU.
import { loadAndCompile, loadLiteRt, Tensor, type CompiledModel } from '@litertjs/core';
import createRuntime from '@litertjs/core/wasm/litert_wasm_compat_internal.js';

import type { ModelFiles } from './messages';

export class Segmenter {
  constructor(
    private readonly model: CompiledModel,
    readonly width: number,
    readonly height: number,
  ) {}

  /** Takes RGB values from 0 to 1. Returns for each pixel the probability that it shows a person. */
  async segment(colours: Float32Array<ArrayBuffer>): Promise<Float32Array> {
    const input = new Tensor(colours, [1, this.height, this.width, 3]);
    const [output] = await this.model.run([input]);
    if (output === undefined) throw new Error('the model returned no mask');
    const mask = output.toTypedArray() as Float32Array;
    input.delete();
    output.delete();
    return mask;
  }
}

/** The landscape model is faster. Upright frames, as from phones, need the square one. */
export interface Segmenters {
  landscape: Segmenter;
  square: Segmenter;
}

export async function loadSegmenters(files: ModelFiles): Promise<Segmenters> {
  const ignore = (): void => undefined;
  // LiteRT would get its loader with `importScripts`, which module workers lack, so it gets the bundled one.
  Object.assign(self, {
    importScripts: ignore,
    ModuleFactory: createRuntime,
    Module: { locateFile: () => files.runtime, print: ignore, printErr: ignore },
  });
  const [landscape, square] = await Promise.all([download(files.landscape), download(files.square), loadLiteRt('')]);
  return {
    landscape: new Segmenter(await loadAndCompile(landscape, { accelerator: 'wasm' }), 256, 144),
    square: new Segmenter(await loadAndCompile(square, { accelerator: 'wasm' }), 256, 256),
  };
}

async function download(url: string): Promise<Uint8Array> {
  const response = await fetch(url);
  if (!response.ok) throw new Error(`${url} answered with status ${String(response.status)}`);
  return new Uint8Array(await response.arrayBuffer());
}
