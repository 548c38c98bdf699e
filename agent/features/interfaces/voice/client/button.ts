/** One switch: any key of the terminal, or any key of a Linux input device such as a USB switch or a GPIO button. */
import { closeSync, constants, openSync, readSync } from 'node:fs';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { errors } from '../common/errors.ts';

/**
 * Presses that are less than this far apart count as one press. This covers a tremor, and the repeats of a held key.
 */
export const DEBOUNCE_MS = 600;
const POLL_MS = 20;
const CTRL_C = 3;
/** The layout of Linux's `struct input_event` on 64-bit systems, and the type and value of a key press. */
const EVENT = { bytes: 24, typeAt: 16, valueAt: 20, key: 1, pressed: 1 } as const;

export interface ButtonEvents {
  onPress(): void;
  /** Called when standard input has ended and no input device is in use. */
  onEnd?(): void;
  onError(error: unknown): void;
}

/** Watches the terminal and the optional input device for presses. Returns a function that releases both. */
export function watchButton(device: string | undefined, events: ButtonEvents): () => void {
  let lastAt = -Infinity;
  const press = (): void => {
    const isNew = systemClock.mono() - lastAt > DEBOUNCE_MS;
    lastAt = systemClock.mono();
    if (isNew) events.onPress();
  };
  const closeDevice = device === undefined ? undefined : watchDevice(device, press, events);
  const { stdin } = process;
  const onData = (keys: Buffer): unknown => (keys.includes(CTRL_C) ? process.kill(process.pid, 'SIGINT') : press());
  const onEnd = (): void => (device === undefined ? events.onEnd?.() : undefined);
  if (stdin.isTTY) stdin.setRawMode(true);
  stdin.on('data', onData).on('end', onEnd);
  return () => {
    closeDevice?.();
    if (stdin.isTTY) stdin.setRawMode(false);
    stdin.off('data', onData).off('end', onEnd).pause();
  };
}

function watchDevice(path: string, press: () => void, events: ButtonEvents): () => void {
  const failure = (error: unknown): Fault =>
    new Fault(errors.audioDeviceUnusable, `the button cannot be read: ${messageOf(error)}`, {
      next: 'Find it with `ls /dev/input/by-path`. The user must be in the group "input".',
    });
  let file: number;
  try {
    // A blocking read could not be cancelled.
    file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  } catch (error) {
    throw failure(error);
  }
  const buffer = Buffer.alloc(64 * EVENT.bytes);
  const timer = systemClock.every(POLL_MS, () => {
    try {
      const length = readSync(file, buffer);
      for (let at = 0; at + EVENT.bytes <= length; at += EVENT.bytes)
        if (
          buffer.readUInt16LE(at + EVENT.typeAt) === EVENT.key &&
          buffer.readInt32LE(at + EVENT.valueAt) === EVENT.pressed
        )
          press();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') events.onError(failure(error));
    }
  });
  return () => {
    clearInterval(timer);
    closeSync(file);
  };
}
