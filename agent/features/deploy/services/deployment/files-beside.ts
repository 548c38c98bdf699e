/** What a change means for the files that containers save beside a mounted file (docs/internals/sync-gate.md). */
import { posix } from 'node:path';
import { listOf } from '#agent/platform/contract/answers.ts';
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { Effect } from '../public/deployment.ts';
import type { VolumeMount } from '../public/implied-volumes.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { containerChanges } from '../replicas/container-changes.ts';
import type { Draft } from './draft.ts';

const writableFilesOf = (container: ContainerSpec | undefined): readonly VolumeMount[] =>
  (container?.mounts ?? []).filter(
    (mount): mount is VolumeMount => mount.type === 'volume' && mount.isFile === true && mount.readOnly !== true,
  );

export async function filesBesideEffects(
  { name, current, parts }: Draft,
  spec: ServiceSpec,
): Promise<readonly Effect[]> {
  const files = Object.entries(current?.containers ?? {}).flatMap(([container, each]) =>
    writableFilesOf(each).map((mount) => ({ container, ...mount })),
  );
  if (current === undefined || files.length === 0) return [];
  // A new generation restarts a container with its own files.
  const { kept } = containerChanges({ ...current, generation: spec.generation }, spec);
  const { replaced = [], unmounted = [] } = Object.groupBy(
    files.filter(({ container }) => !kept.includes(container)),
    ({ container, source, subpath }) =>
      writableFilesOf(spec.containers?.[container]).some((next) => next.source === source && next.subpath === subpath)
        ? 'replaced'
        : 'unmounted',
  );
  const effects: Effect[] = [];
  if (replaced.length > 0) {
    const patterns = listOf([...new Set(replaced.map(({ target }) => `${target}*`))]);
    const text = `The new container gets ${patterns}. If the old one saved other files beside that, they stay in the volume, and the app's log names them.`;
    effects.push({ kind: 'restart', level: 'notice', subject: name, text });
  }
  if (unmounted.length === 0) return effects;
  const volumes = await parts.platform.use('volumes');
  const reports = await Promise.all(parts.volumes.setsOf(name).map((set) => volumes.hasFilesBeside(set)));
  for (const { container, source, target } of unmounted) {
    const text = `Container ${container} no longer gets the files that it saved beside ${target}, such as a database's latest changes in ${posix.basename(target)}-wal. They stay in the folder .robonet-beside of the volume ${source}.`;
    effects.push({ kind: 'volume-unused', level: reports.includes(true) ? 'confirm' : 'notice', subject: name, text });
  }
  return effects;
}
