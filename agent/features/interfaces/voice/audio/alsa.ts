/** The microphone and the speaker, through ALSA's arecord and aplay. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from '../common/errors.ts';
import { FRAME_SAMPLES } from './endpointer.ts';
import { durationMs, fromBytes, SAMPLE_RATE, toBytes } from './pcm.ts';

const FORMAT = ['-q', '-t', 'raw', '-f', 'S16_LE', '-c', '1', '-r', String(SAMPLE_RATE), '--period-time=20000'];
/** The arguments of arecord. A long buffer does not delay a recording, and prevents gaps while the machine is busy. */
const RECORDING = [...FORMAT, '--buffer-time=2000000'];
const PLAYBACK = [...FORMAT, '--buffer-time=200000'];
const FRAME_BYTES = FRAME_SAMPLES * 2;

/**
 * Records from a microphone, and passes each frame to `onFrame` until the signal aborts. Aborting ends arecord, which
 * closes the ALSA device.
 */
export async function record(device: string, onFrame: (frame: Int16Array) => void, signal: AbortSignal): Promise<void> {
  const child = spawn('arecord', [`--device=${device}`, ...RECORDING], { signal, killSignal: 'SIGKILL' });
  let rest = Buffer.alloc(0);
  child.stdout.on('data', (chunk: Buffer) => {
    for (
      rest = Buffer.concat([rest, chunk]);
      rest.length >= FRAME_BYTES && !signal.aborted;
      rest = rest.subarray(FRAME_BYTES)
    )
      onFrame(fromBytes(rest.subarray(0, FRAME_BYTES)));
  });
  await ended(child, `the microphone "${device}"`, signal);
  if (!signal.aborted) throw new Fault(errors.audioDeviceUnusable, `the microphone "${device}" stopped sending audio`);
}

/** Plays samples on a speaker. Resolves when the sound has ended or the signal has stopped it. */
export async function play(device: string, samples: Int16Array, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  const child = spawn('aplay', [`--device=${device}`, ...PLAYBACK], { signal, killSignal: 'SIGKILL' });
  // A write error is ignored: if aplay fails, its exit reports the cause.
  child.stdin.on('error', () => undefined).end(toBytes(samples));
  // With a sound server or Bluetooth, aplay can end before the sound does.
  await Promise.all([
    ended(child, `the speaker "${device}"`, signal),
    systemClock.sleep(durationMs(samples), { signal }).catch(() => undefined),
  ]);
}

function ended(child: ChildProcessWithoutNullStreams, what: string, signal: AbortSignal): Promise<void> {
  let log = '';
  child.stderr.on('data', (chunk: Buffer) => {
    log = (log + chunk.toString()).slice(-500);
  });
  return new Promise((resolve, reject) => {
    child.on('error', () => {
      if (!signal.aborted)
        reject(
          new Fault(errors.audioDeviceUnusable, `${what} needs ${child.spawnfile}, which is not installed`, {
            next: 'Run `sudo robonet voice setup`.',
          }),
        );
    });
    child.on('close', (code) => {
      const why = log
        .trim()
        .split('\n')
        .at(-1)
        ?.replace(/^\w+: \w+:\d+: /, '');
      if (code === 0 || signal.aborted) resolve();
      else reject(new Fault(errors.audioDeviceUnusable, `${what} cannot be used: ${why}`));
    });
  });
}
