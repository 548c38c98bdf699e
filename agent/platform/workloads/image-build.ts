/** Runs the Podman that builds images, in a unit that gives way to the apps. */
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { HOUR } from '#core/time/time.ts';
import { spawnConfined } from '../sandbox/execution.ts';
import { memoryOf } from '../sandbox/sandbox.ts';
import { killLeftovers } from '../sandbox/systemd-run.ts';
import { attachedUnit } from '../sandbox/systemd-sandbox.ts';
import type { BuildOrder } from './containers.ts';
import { runAsRoot } from './podman.ts';
import { BUILD_INSPECT_SCRIPT, BUILD_SCRIPT } from './shell/scripts.ts';
import { mayBeLoaded } from './systemd-driver.ts';

/** The unit that runs a build. Its prefix makes the memory guard watch it, and no service can have the name. */
const UNIT = 'robonet-container-_build.service';
const CACHE = 'robonet-build';

export async function buildImage(
  storage: string,
  { task, folder, images, options = [], input = [], signal, onOutput }: BuildOrder,
): Promise<void> {
  if (mayBeLoaded(UNIT)) await killLeftovers(UNIT);
  signal.throwIfAborted();
  const properties = [
    ...['CPUWeight=10', 'Nice=10', 'IOWeight=10', 'IOSchedulingClass=best-effort', 'IOSchedulingPriority=7'],
    ...[`MemoryMax=${String(memoryOf({ memoryBytes: null }))}`, 'OOMScoreAdjust=1000', 'OOMPolicy=continue'],
    ...[
      'LogLevelMax=notice',
      'TasksMax=2048',
      'RuntimeMaxSec=4h',
      'DevicePolicy=closed',
      'PrivateMounts=yes',
      `RuntimeDirectory=${CACHE}`,
    ],
  ];
  const words = [
    task,
    join(storage, CACHE),
    folder,
    images.join(' '),
    ...(task === 'inspect' ? [BUILD_INSPECT_SCRIPT] : options),
  ];
  const command = ['/bin/sh', '-euc', BUILD_SCRIPT, 'sh', ...words];
  const child = spawnConfined(
    attachedUnit({ name: UNIT, description: 'roboNet build', properties, command }, undefined),
    true,
  );
  const stop = (): void => child.stop();
  signal.addEventListener('abort', stop);
  let inputFailure: Error | undefined;
  async function* checkedInput(): AsyncGenerator<Uint8Array> {
    try {
      yield* input;
    } catch (error) {
      inputFailure = error as Error;
    }
  }
  // A task that fails need not read all of its input.
  if (child.stdin !== null) pipeline(checkedInput(), child.stdin).catch(() => undefined);
  for (const stream of [child.stdout, child.stderr])
    for await (const text of stream.setEncoding('utf8') as AsyncIterable<string>) await onOutput(text);
  const code = await child.exited;
  signal.removeEventListener('abort', stop);
  signal.throwIfAborted();
  if (inputFailure !== undefined) throw inputFailure;
  if (code !== 0) throw new Error(`Podman ${child.describeExit()}`);
}

export async function clearBuildCache(storage: string): Promise<void> {
  await runAsRoot('removal of the build cache', ['rm', '-rf', '--one-file-system', join(storage, CACHE)], HOUR);
}
