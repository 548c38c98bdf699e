/** Words the change of a definition for its approver. Pure. */
import { counted } from '#agent/platform/contract/answers.ts';
import { describeNodes, describePrivileges, MAIN_CONTAINER } from '../public/containers.ts';
import { diffOf } from '../public/difference.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isPrivileged } from '../public/versions.ts';
import type { Definition } from '../records/records.ts';

/** Returns "the app NAME" for what came from a Compose file, and otherwise "the service NAME". */
export function titleOf(name: string, spec: ServiceSpec | undefined): string {
  const isApp = spec?.containers !== undefined && !(MAIN_CONTAINER in spec.containers);
  return `the ${isApp ? 'app' : 'service'} ${name}`;
}

export function onlyStopsOrScales(before: ServiceSpec | undefined, spec: ServiceSpec): boolean {
  return (
    before !== undefined && diffOf({ ...before, replicas: spec.replicas, stopped: spec.stopped }, spec).length === 0
  );
}

/** Returns what the change from `before` to this definition is for, such as "stop the app notes". */
export function purposeOfChange(
  name: string,
  before: ServiceSpec | undefined,
  { spec, restore, movingIn }: Definition,
): string {
  const title = titleOf(name, spec);
  if (movingIn !== undefined) return `move ${title} in from Docker`;
  if (before === undefined) return `install ${title}`;
  if (restore !== undefined) return `return ${title} to earlier data`;
  if (!onlyStopsOrScales(before, spec)) {
    const onlyRestarts = diffOf({ ...before, generation: spec.generation }, spec).length === 0;
    return `${onlyRestarts ? 'restart' : 'change'} ${title}`;
  }
  if (spec.replicas === 0) return `stop ${title}`;
  if (before.replicas === 0) return `start ${title}`;
  if (before.replicas !== spec.replicas) return `run ${counted(spec.replicas, 'replica')} of ${title}`;
  return diffOf(before, spec).length === 0 ? `keep running ${title}` : `stop or start containers of ${title}`;
}

/** Returns " with …" for what a definition gets access to, or '' if it gets nothing. */
export function describeAccess(name: string, spec: ServiceSpec): string {
  if (isPrivileged(spec)) return ` with ${describePrivileges(spec, name)}`;
  return spec.volumes === undefined ? '' : ' with the data in its volumes';
}

/** Says where a definition may run, and with what access. Its `on` must hold node names, not identities. */
export function describeRun(name: string, spec: ServiceSpec): string {
  const when = spec.replicas === 0 ? ', once it is started,' : '';
  const where = describeNodes({ ...spec, replicas: spec.replicas || 1 });
  return `run ${titleOf(name, spec)}${when} on ${where}${describeAccess(name, spec)}`;
}
