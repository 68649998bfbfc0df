// Debian's baresip and Linphone, each for one call. They send a tone, and record what they hear to a file.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { basename, join } from 'node:path';

import { until } from './browser.mjs';
import { folder } from './process.mjs';
import { saveLog } from './results.mjs';
import { Listener, samplesOf, toneFile } from './tones.mjs';

const SAMPLE_RATES = { PCMU: 8000, PCMA: 8000, G722: 16_000 };
const WAV_HEADER_BYTES = 44;
const LONGEST_CALL_SECONDS = 300;

/** Each phone gets ten ports, below those that the system assigns. */
let nextPort = 6000;

/** Starts a program whose output is in `log`, and is saved when it ends. `stop` kills it with its children. */
export function startProgram(command, args, home) {
  const child = spawn(command, args, { cwd: home, env: { PATH: process.env.PATH, HOME: home }, detached: true });
  const closed = once(child, 'close');
  const program = {
    log: '',
    type: (line) => child.stdin.write(`${line}\n`),
    /** Waits until the output has this pattern. */
    prints: (pattern) => until(`${basename(home)} prints ${pattern}`, () => pattern.test(program.log)),
    async stop() {
      if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid, 'SIGKILL');
      await closed;
      saveLog(basename(home), program.log);
    },
  };
  for (const output of [child.stdout, child.stderr]) output.on('data', (data) => (program.log += data));
  return program;
}

class Phone extends Listener {
  #bytesRead = WAV_HEADER_BYTES;

  /** `address` is the phone's own, and `authority` the file with the certificate that it trusts. */
  constructor({ name = new.target.name, address, number, authority, tone, transport = 'udp', codec = 'PCMU', srtp = false }) {
    super(name);
    Object.assign(this, { address, number, authority, tone, transport, codec, srtp, port: (nextPort += 10) });
  }

  /** Starts the program, and calls a SIP URI. Returns when the call is answered. */
  async call(uri) {
    this.home = await folder(this.constructor.name);
    await this.dial(uri);
  }

  async update() {
    const file = (await readdir(this.home)).find((name) => name.endsWith('dec.wav'));
    if (file === undefined) return;
    const samples = samplesOf((await readFile(join(this.home, file))).subarray(this.#bytesRead));
    this.#bytesRead += 2 * samples.length;
    this.addSamples(samples, SAMPLE_RATES[this.codec]);
  }

  async stop() {
    await this.program?.stop();
  }
}

export class Baresip extends Phone {
  async dial(uri) {
    const controlPort = this.port + 2;
    const modules = ['g711', 'g722', 'ausine', 'aubridge', 'sndfile', 'srtp'].map((name) => `module ${name}.so`);
    await writeFile(join(this.home, 'config'), `sip_listen ${this.address}:${this.port}
      sip_cafile ${this.authority}
      net_interface ${this.address}
      audio_source ausine,${this.tone}
      ausrc_srate 48000
      ausrc_channels 2
      audio_player aubridge,nowhere
      snd_path ${this.home}
      ctrl_tcp_listen 127.0.0.1:${controlPort}
      module_path /usr/lib/baresip/modules
      ${modules.join('\n')}
      module_tmp account.so
      module_app menu.so
      module_app ctrl_tcp.so\n`);
    const options = ['regint=0', 'answermode=auto', `audio_codecs=${this.codec}/${SAMPLE_RATES[this.codec]}/1`, ...(this.srtp ? ['mediaenc=srtp-mand'] : [])];
    await writeFile(join(this.home, 'accounts'), `<sip:${this.number}@${this.address};transport=${this.transport}>;${options.join(';')}\n`);
    this.program = startProgram('stdbuf', ['-oL', 'baresip', '-4', '-s', '-f', this.home], this.home);
    await this.program.prints(/baresip is ready/u);
    this.control = connect(controlPort, '127.0.0.1').on('error', () => undefined).resume();
    // It adds the account's transport.
    this.#command('dial', uri);
    await this.program.prints(/Call established/u);
  }

  /** The message is a netstring. */
  #command(command, params = '') {
    const message = JSON.stringify({ command, params });
    this.control.write(`${message.length}:${message},`);
  }

  async press(keys) {
    this.#command('sndcode', keys);
  }

  /** Changes the tone. */
  say(tone) {
    this.tone = tone;
    this.#command('ausrc', `ausine,${tone}`);
  }

  get hasEnded() {
    return /Call with .* terminated/u.test(this.program.log);
  }

  async hangUp() {
    this.#command('hangup');
    await until(`${this.name} has hung up`, () => this.hasEnded);
  }
}

/** It also hears the tones of its own keys. */
export class Linphone extends Phone {
  async dial(uri) {
    await mkdir(join(this.home, '.local/share/linphone'), { recursive: true });
    await writeFile(join(this.home, 'tone.wav'), toneFile(this.tone, LONGEST_CALL_SECONDS));
    const codecs = Object.keys(SAMPLE_RATES).map((codec, index) => `[audio_codec_${index}]\nmime=${codec}\nrate=8000\nchannels=1\nenabled=${Number(codec === this.codec)}`);
    await writeFile(join(this.home, 'config'), `[sip]
      contact=sip:${this.number}@${this.address}
      bind_address=${this.address}
      sip_port=${this.port}
      sip_tcp_port=${this.port}
      sip_tls_port=${this.port + 1}
      use_ipv6=0
      use_rfc2833=1
      use_info=0
      root_ca=${this.authority}
      media_encryption=${this.srtp ? 'srtp' : 'none'}
      media_encryption_mandatory=${Number(this.srtp)}
      [rtp]
      audio_rtp_port=${this.port + 4}
      [sound]
      echocancellation=0
      [misc]
      add_missing_audio_codecs=0
      ${codecs.join('\n')}\n`.replaceAll(/^ +/gmu, ''));
    this.program = startProgram('linphonec', ['-c', join(this.home, 'config'), '-S', '-d', '1'], this.home);
    for (const line of ['soundcard use files', `play ${this.home}/tone.wav`, `record ${this.home}/dec.wav`, `call ${uri};transport=${this.transport}`]) this.program.type(line);
    await this.program.prints(/Media streams established/u);
  }

  async press(keys) {
    this.program.type(keys);
  }

  get hasEnded() {
    return /Call \d+ with .* (?:ended|error)/u.test(this.program.log);
  }

  async hangUp() {
    this.program.type('terminate');
    await until(`${this.name} has hung up`, () => this.hasEnded);
  }
}
