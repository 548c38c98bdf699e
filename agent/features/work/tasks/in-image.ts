/**
 * Runs a task in a container. The task counts as running while its image is fetched and loaded, which can take minutes.
 */
import { PassThrough } from 'node:stream';
import type { Platform } from '#agent/platform/feature.ts';
import type { Spawned } from '#agent/platform/sandbox/execution.ts';
import type { Launch } from '#agent/platform/workloads/workloads.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { TaskOrder } from './public/task.ts';

/** The exit code for a container that could not be started, as with `docker run`. */
const NOT_STARTED = 125;

export function withImages(launch: Launch, platform: Platform): Launch {
  return (spec: Parameters<Launch>[0] & Pick<TaskOrder, 'image' | 'outputs'>) => {
    const { image, grant, files = [], outputs } = spec;
    if (image === undefined) return launch(spec);
    // An approval names the command, but not the image.
    if (grant !== undefined) throw new Fault(ERROR_CODE.invalidTask, 'a task with an image takes no grant or secret');
    const stdin = spec.hasInput ? new PassThrough() : null;
    const stdout = new PassThrough();
    const stderr = new PassThrough();
    const stopped = Promise.withResolvers<undefined>();
    let child: Spawned | undefined;
    const load = async (): Promise<string> => {
      const images = await platform.use('images');
      const { digest } = await images.pin(image, false);
      await images.load([digest]);
      return digest;
    };
    const run = async (): Promise<number | null> => {
      const digest = await Promise.race([stopped.promise, load()]);
      if (digest === undefined) return null;
      child = launch({ ...spec, container: { digest, needsFolder: files.length > 0 || outputs !== undefined } });
      if (child.stdin !== null) stdin?.pipe(child.stdin);
      child.stdout.pipe(stdout, { end: false });
      child.stderr.pipe(stderr, { end: false });
      return child.exited;
    };
    const exited = run()
      .catch((error: unknown) => (stderr.write(`robonet: ${messageOf(error)}\n`), NOT_STARTED))
      .then(async (code) => {
        stdin?.destroy();
        await Promise.all(
          [stdout, stderr].map((stream) => new Promise((resolve) => stream.once('close', resolve).end())),
        );
        return code;
      });
    const stop = (): void => (child === undefined ? stopped.resolve(undefined) : child.stop());
    return {
      pid: 0,
      stdin,
      stdout,
      stderr,
      exited,
      stop,
      describeExit: () => child?.describeExit() ?? 'was not started',
      killedBy: () => child?.killedBy() ?? null,
    };
  };
}
