/** What containers need on this node besides their supervisor: images, and commands from outside. */
import { PassThrough } from 'node:stream';
import type { ContainerGroup, ExecOptions } from '#agent/platform/workloads/containers.ts';
import type { GuestWorkload } from '#agent/platform/workloads/workloads.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { driveTerminal, readTerminalInput } from '#agent/platform/workloads/terminal.ts';
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { bundlesOf, effectiveContainers, imagesOf } from '../public/containers.ts';
import type { ExecOutput } from '../public/schemas.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { errors } from '../public/errors.ts';
import type { ImageUse } from '#agent/features/deploy/images/contract.ts';
import type { Parts } from '../cluster/parts.ts';
import { type Assignment, Records } from '../records/records.ts';
import { filesOf } from '../records/sealed-files.ts';
import { HOST_PATHS } from '../data/host-paths.ts';

/** Loads the images. Throws if the containers cannot start, so that the running version stays up. `app` has the files. */
export async function prepareGroup(
  platform: Platform,
  { name, spec }: Assignment,
  onProgress?: (text: string) => void,
  app = name,
): Promise<ContainerGroup> {
  const images = await platform.use('images');
  const loaded = await images.load(imagesOf(spec), onProgress);
  const containers = Object.entries(effectiveContainers(spec)).map(([key, each]) => {
    const image = loaded.find(({ digest }) => digest === each.pin?.digest);
    if (image === undefined) throw new Error(`the image of container ${key} has no digest`);
    return [key, { spec: each, image }] as const;
  });
  const records = new Records(platform.store);
  const bundles = await Promise.all(
    bundlesOf(spec).map(async (digest) => [digest, await filesOf(platform, records, app, digest)] as const),
  );
  const group = { containers: Object.fromEntries(containers), bundles: Object.fromEntries(bundles) };
  const [taken] = await platform.workloads.containers.takenPorts(name, group);
  if (taken !== undefined)
    throw new Error(`another program listens on port ${taken}; stop that program, or publish another port`);
  return group;
}

export async function missingPaths({ machine }: Platform, paths: readonly string[]): Promise<readonly string[]> {
  const kinds = await Promise.all(paths.map((path) => machine.use(HOST_PATHS).kindOf(path)));
  return paths.filter((_path, index) => kinds[index] === 'missing');
}

/**
 * Returns the images and files that the definitions, the replicas and the histories refer to, for the images feature.
 */
export async function imagesInUse({ records, permissions }: Parts): Promise<ImageUse[]> {
  const [definitions, placements, histories] = await Promise.all([
    records.definitions.list(''),
    records.placements.list(''),
    records.histories.list(''),
  ]);
  const uses = (name: string, specs: readonly (ServiceSpec | null | undefined)[], user = name): ImageUse[] =>
    specs
      .filter((spec) => spec != null)
      .flatMap((spec) => {
        const containers = permissions.isProtected(name) ? Object.values(spec.containers ?? {}) : [];
        return [...imagesOf(spec), ...records.storedBundlesOf(name, spec)].map((digest) => {
          const protectedNames = containers.filter(({ pin }) => pin?.digest === digest).map(({ image }) => image);
          return { digest, user, ...(protectedNames.length > 0 && { protectedNames }) };
        });
      });
  return [
    ...definitions.entries.flatMap((entry) =>
      uses(entry.key, [entry.value.spec, entry.value.previous, records.rollbackOf(entry)]),
    ),
    ...records.deployments.local
      .list('')
      .entries.flatMap(({ key: user, value }) => value.sources.map(({ digest }) => ({ digest, user }))),
    ...placements.entries.flatMap(({ key, value }) => uses(key, Object.values(value.versions))),
    ...histories.entries.flatMap(({ key, value }) =>
      value.at(-1)?.spec === null ? uses(key, [value.at(-2)?.spec], `${key} (stopped)`) : [],
    ),
  ];
}

interface Target {
  readonly name: string;
  readonly container?: string | undefined;
}

interface Restarter {
  restartContainer(name: string, container: string | undefined): Promise<void>;
}

const refused = (name: string, error: unknown): Fault =>
  new Fault(errors.serviceDefinitionRefused, messageOf(error), {
    next: inTerminal(
      `See \`robonet app list\` and \`robonet app logs ${name}\`. \`robonet app run\` also works while a container is down.`,
    ),
  });

export async function restartContainer(local: Restarter, { name, container }: Target): Promise<null> {
  await local.restartContainer(name, container).catch((error: unknown) => {
    throw new Fault(errors.serviceDefinitionRefused, messageOf(error), {
      effect: 'The container may be down.',
      next: advise`Run ${listing('app list')}.`,
    });
  });
  return null;
}

export async function* execInContainer(
  parts: Parts,
  {
    name,
    container,
    command,
    user,
    terminal,
    oneOff,
    archive,
    guest,
  }: Target & ExecOptions & { readonly command: readonly string[]; readonly guest?: GuestWorkload | undefined },
  input: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<ExecOutput> {
  parts.records.find(name);
  const { containers, services } = parts.platform.workloads;
  const starting =
    guest === undefined
      ? containers.attach(name, container, command, { user, terminal, oneOff, archive })
      : services.runGuest(guest, command, { user, terminal });
  const child = await starting.catch((error: unknown) => Promise.reject(refused(name, error)));
  if (terminal !== undefined) {
    for await (const item of driveTerminal(child, readTerminalInput(input), signal))
      yield 'code' in item ? item : { stream: 'stdout', ...item };
    return;
  }
  const output = new PassThrough({ objectMode: true });
  const copy = async (stream: 'stdout' | 'stderr'): Promise<void> => {
    for await (const chunk of child[stream] as AsyncIterable<Buffer>)
      await new Promise((resolve) => output.write({ stream, data: chunk.toString('base64') }, resolve));
  };
  const feed = async (): Promise<void> => {
    for await (const chunk of input) await new Promise((resolve) => child.stdin?.write(chunk, resolve));
    child.stdin?.end();
  };
  const stop = (): void => child.stop();
  signal.addEventListener('abort', stop);
  // Partial input must not look complete.
  feed().catch(stop);
  Promise.all([child.exited, copy('stdout'), copy('stderr')]).then(
    ([code]) => output.end({ code: code ?? 1 }),
    (error: Error) => output.destroy(error),
  );
  try {
    yield* output as AsyncIterable<ExecOutput>;
  } finally {
    stop();
    child.stdout.destroy();
    child.stderr.destroy();
  }
}
