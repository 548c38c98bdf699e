/** An agent of release 0.2 cannot read a definition with later options, and would stop its service. */
import { errors } from '#agent/lib/services/errors.ts';
import type { ServiceSpec } from '#agent/lib/services/spec.ts';
import { packSpec } from '#agent/lib/services/stored-spec.ts';
import { Fault } from '#core/errors/fault.ts';
import { HOUR } from '#core/time/time.ts';
import { isSelected } from './nodes.ts';
import type { Parts } from './parts.ts';

/** Refuses such a definition while a reachable node that may schedule or run it has such an agent. */
export async function checkAgents({ platform, nodes }: Parts, name: string, spec: ServiceSpec): Promise<void> {
  const option = laterOptionOf(spec);
  if (option === undefined) return;
  const readers = platform.members.online().filter((node) => !node.self && (node.voter || isSelected(node, spec)));
  const reportOf = nodes.reports();
  const reports = await Promise.all(readers.map(({ aid }) => reportOf(aid)));
  const older = readers.filter((_node, index) => {
    const report = reports[index];
    return report !== undefined && report.specFormat === undefined;
  });
  if (older.length === 0) return;
  const names = older.map((node) => node.name).join(', ');
  throw new Fault(errors['RN-SERVICE-002'], `${name} has ${option}, for which the agent on ${names} is too old`, {
    next: 'Finish the upgrade with `provision --upgrade HOST` or `robonet update --everywhere`, and try again.',
  });
}

function laterOptionOf(spec: ServiceSpec): string | undefined {
  const { publish, startPeriodMs = 0 } = spec;
  const containers = Object.values(spec.containers ?? {});
  const mounts = containers.flatMap((each) => each.mounts ?? []);
  const options = {
    'named networks': containers.some((each) => each.networks !== undefined),
    '`restart` in `depends_on`': containers.some((each) => each.restartWith !== undefined),
    'raised ulimits': containers.some((each) => each.hasGrantedUlimits !== undefined),
    'a tmpfs without `exec`': mounts.some((each) => each.type === 'tmpfs' && each.noExec !== undefined),
    'nested folders': mounts.some((each) => each.type === 'volume' && each.subpath !== undefined),
    'your files in a writable folder': mounts.some((each) => each.type === 'volume' && each.ownerFiles !== undefined),
    '`redirect` or `forwarded_for`': (publish?.redirect ?? publish?.forwarded_for) !== undefined,
    'a start period above 1h': startPeriodMs > HOUR,
    'a large definition': packSpec(spec) instanceof Uint8Array,
  };
  return Object.entries(options).find(([, isUsed]) => isUsed)?.[0];
}
