/** Speech for tests and benchmarks, from Debian's synthesisers and recordings. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clip, concatenate, fromBytes, SAMPLES_PER_MS } from '#agent/features/interfaces/voice/audio/pcm.ts';
import { createRng } from '#core/random/random.ts';

export const RAW = ['-t', 'raw', '-r', '16000', '-c', '1', '-b', '16', '-e', 'signed'];

export interface Manner {
  /** `flite:NAME` or `espeak:NAME`. */
  readonly voice?: string;
  readonly speed?: number;
  /** Each word is synthesised alone, with this much silence after it. */
  readonly gapMs?: number;
  /** Of white noise, in dB below the level of the words. */
  readonly snr?: number;
}

export function silence(ms: number): Int16Array {
  return new Int16Array(ms * SAMPLES_PER_MS);
}

export function sox(args: readonly string[], input?: Uint8Array): Buffer {
  return execFileSync('sox', ['-V1', '-R', ...args], { maxBuffer: 1 << 28, ...(input === undefined ? {} : { input }) });
}

export function speak(text: string, { voice = 'flite:slt', speed = 1, gapMs, snr = 30 }: Manner = {}): Int16Array {
  const words = (gapMs === undefined ? [text] : text.split(' ')).map((part) => synthesize(part, voice, speed));
  return withNoise(words, gapMs ?? 0, snr, text + voice);
}

/** Joins the parts, with half a second before and after them, and adds noise. */
export function withNoise(parts: readonly Int16Array[], gapMs: number, snr: number, seed: string): Int16Array {
  const speech = concatenate(parts);
  const level = Math.sqrt(speech.reduce((sum, value) => sum + value * value, 0) / speech.length) / 10 ** (snr / 20);
  const random = createRng(seed);
  const uniform = (): number => random.next() - 0.5;
  const padded = concatenate([silence(500), ...parts.flatMap((part) => [part, silence(gapMs)]), silence(500)]);
  return padded.map((value) => clip(value + (uniform() + uniform() + uniform()) * 2 * level));
}

function synthesize(text: string, voice: string, speed: number): Int16Array {
  const [engine, name = ''] = voice.split(':');
  const folder = mkdtempSync(join(tmpdir(), 'speech-'));
  const file = join(folder, 'speech.wav');
  try {
    if (engine === 'flite')
      execFileSync('flite', ['-voice', name, '--setf', `duration_stretch=${1 / speed}`, '-t', text, '-o', file]);
    else execFileSync('espeak-ng', ['-v', name, '-s', String(Math.round(165 * speed)), '-w', file, text]);
    const trim = ['silence', '1', '0.005', '0.3%', 'reverse'];
    return fromBytes(sox(['-', ...RAW, '-', 'norm', '-9', ...trim, ...trim], readFileSync(file)));
  } finally {
    rmSync(folder, { recursive: true });
  }
}
