/**
 * Apps whose containers have exited with 0. Nothing tells a finished job from a server that has quit, so such an app is
 * reported, and neither restarted nor undone. Its node calls it healthy, so that the scheduler keeps it as it is.
 */
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { isAwaited } from '#agent/platform/workloads/container-spec.ts';
import { advise } from '#core/errors/advice.ts';
import type { Parts } from '../cluster/parts.ts';
import { appLog } from '../public/remedies.ts';
import type { NodeReport, ReplicaStatus } from '../public/schemas.ts';
import type { Records } from '../records/records.ts';

const CODE = 'SERVICE_EXITED';

/**
 * Returns the containers that make a healthy replica `exited`: all, if none runs. Otherwise those in the host's network,
 * where a server needs no port in its definition, unless another container has waited for their completion.
 */
export function exitedContainers(
  records: Records,
  name: string,
  { version, state, containers = [] }: Pick<ReplicaStatus, 'version' | 'state' | 'containers'>,
): readonly string[] {
  const completed = containers.flatMap((each) => (each.state === 'completed' ? each.name : []));
  if (state !== 'healthy' || completed.length === 0) return [];
  if (completed.length === containers.length) return completed;
  const specs = records.placementOf(name).versions[version]?.containers ?? {};
  return completed.filter((each) => specs[each]?.network === 'host' && !isAwaited(each, specs, 'completed'));
}

export const describeExited = (containers: readonly string[]): string =>
  containers.length === 1
    ? `container ${listOf(containers)} ended with code 0`
    : `the containers ${listOf(containers)} ended with code 0`;

/** Whether the app is reported as exited, or its owner has accepted that it exits. */
export function mayHaveExited(platform: Platform, problems: readonly Problem[], name: string): boolean {
  const isAccepted = acceptedRisks(platform, CODE).some((risk) => String(risk).startsWith(`${name}/`));
  return isAccepted || problems.some(({ code, service }) => code === CODE && service === name);
}

export function exitedProblem(
  { platform, records }: Parts,
  replica: NodeReport['replicas'][number],
  role: Remedy['role'],
): Problem | undefined {
  const { name } = replica;
  const exited = exitedContainers(records, name, replica);
  const risks = exited.map((container) => `${name}/${container}`);
  if (risks.every((risk) => acceptedRisks(platform, CODE).includes(risk))) return undefined;
  const restart = remedy('repairs', `app restart ${name}`, ['services.restart', { name }], { role });
  return {
    code: CODE,
    severity: 'warning',
    text: `service ${name} has exited: ${describeExited(exited)}`,
    risks,
    ...advise`Read ${appLog(name)}. To run it again, run ${restart}. If it was meant to end, stop the app, or run ${acceptance(CODE)}.`,
  };
}
