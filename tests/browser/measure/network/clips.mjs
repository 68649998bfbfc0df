// What the sender's camera and microphone capture.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';

/** Each frame shows its number at the top left, as `bits` black or white squares of `square` pixels. */
export const PICTURE = { width: 640, height: 360, bits: 7, square: 32 };
const FRAMES = 120;
/** At 30, all frames of a call would wait equally long for the 60 Hz display: by chance, 0 to 17 ms. */
const FRAME_RATE = 29;
const TEXT = `Good morning everyone and welcome to our weekly meeting where we will review the numbers
  from last month and agree on a plan for the new year before we move on to any remaining questions`;

const ffmpeg = (args, input) => execFileSync('ffmpeg', ['-v', 'error', '-y', ...args], { input });

/** A swaying view of a detailed picture with sensor noise, which loops without a cut. */
function createVideo(file) {
  const { width, height, bits, square } = PICTURE;
  const angle = `2*PI*n/${FRAMES}`;
  const bit = (_, index) => `drawbox=${index * square}:0:${square}:${square}:white:t=fill:enable='bitand(n,${2 ** index})'`;
  const filters = [
    `trim=end_frame=1,gblur=sigma=1,format=yuv420p,loop=-1:1,setpts=N,rotate=0.04*sin(2*${angle})`,
    `crop=${width}:${height}:80+50*sin(${angle}):60+25*cos(${angle}),noise=c0s=5:c0f=t`,
    `drawbox=0:0:${bits * square}:${square}:black:t=fill`,
    ...Array.from({ length: bits }, bit),
  ];
  ffmpeg(['-f', 'lavfi', '-i', `mandelbrot=s=800x480:r=${FRAME_RATE}:start_scale=0.3`, '-frames:v', FRAMES, '-vf', filters.join(), '-r', FRAME_RATE, file]);
}

/** Speech without pauses, so that every missing sample matters and DTX does not start. */
function createSpeech(file) {
  const filter = 'silenceremove=stop_periods=-1:stop_duration=0.03:stop_threshold=-40dB';
  ffmpeg(['-i', '-', '-af', filter, '-ar', '48000', file], execFileSync('espeak-ng', ['--stdout', TEXT]));
}

/** Returns the files of the video and the audio, which stay in the folder until this file changes. */
export function clipFiles(folder) {
  const version = createHash('sha256').update(readFileSync(new URL(import.meta.url))).digest('hex').slice(0, 8);
  mkdirSync(folder, { recursive: true });
  return [['y4m', createVideo], ['wav', createSpeech]].map(([extension, create]) => {
    const [file, partial] = [version, 'partial'].map((name) => join(folder, `network-${name}.${extension}`));
    if (!existsSync(file)) {
      create(partial);
      renameSync(partial, file);
    }
    return file;
  });
}

/** Returns Chromium's flags for the clips. */
export function clipFlags(folder) {
  const [video, audio] = clipFiles(folder);
  return [`--use-file-for-fake-video-capture=${video}`, `--use-file-for-fake-audio-capture=${audio}`];
}
