/**
 * The obligation that each wanted replica is serving. The replica's node confirms it from the health checks and the
 * host paths.
 */
import type { Filesystem } from '#agent/lib/facts/filesystems.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { type Evidence, fact, met, type Obligation, pending } from '#agent/platform/health/obligation.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { STAND_INS } from '#agent/platform/workloads/container-mounts.ts';
import { nodePathsOf } from '#agent/platform/workloads/container-spec.ts';
import { advise } from '#core/errors/advice.ts';
import { HOUR } from '#core/time/time.ts';
import type { NodeReport, ReplicaStatus } from '../public/schemas.ts';
import { devicesOf } from '../placement/devices.ts';
import { PRIVATE_TO_AGENT } from '../data/host-paths.ts';
import { missingPaths } from './local-containers.ts';
import type { Parts } from '../cluster/parts.ts';
import { startPeriodOf } from '../public/containers.ts';
import { writtenPathsOf } from '../public/host-data.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { describeWithheld } from '../public/state-words.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isExpectedlyAbsent } from '../cluster/global-services.ts';

const FULL_BYTES = 1_024 * 1_024;
/** The time allowed for a start that waits for data to move, or for images while the earlier version runs. */
const COPYING_MS_MAX = HOUR;

export class Obligations {
  readonly #parts: Parts;
  /** Each service's `healthyMs`, and when that value was first seen. Each passed check changes the value. */
  #checks = new Map<string, { readonly healthyMs: number | undefined; readonly at: number }>();
  /** What is wrong with each service's host paths, such as "/mnt/photos is missing". */
  #pathFailures = new Map<string, string>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  list({ replicas }: NodeReport): readonly Obligation[] {
    const { records, nodes } = this.#parts;
    this.#checks = new Map(
      replicas.map(({ name, healthyMs }) => {
        const last = this.#checks.get(name);
        return [
          name,
          last !== undefined && last.healthyMs === healthyMs ? last : { healthyMs, at: systemClock.mono() },
        ];
      }),
    );
    return records.all().flatMap(({ key: name, value: { spec } }): Obligation[] => {
      if (spec.replicas === 0 || isExpectedlyAbsent(this.#parts, name, spec)) return [];
      const common = {
        kind: 'serving',
        subject: name,
        service: name,
        dependsOn: [fact('storing', name), fact('quorum')],
      } as const;
      const replica = replicas.find((each) => each.name === name);
      const evidence = replica && this.#evidenceOf(name, spec, replica);
      const placed = nodes.replicasOf(name).map(({ node }) => ({ ...common, witness: node, evidence }));
      return placed.length > 0
        ? placed
        : [{ ...common, evidence: pending('it is placed on no node', LIMITS.outageGraceMs) }];
    });
  }

  /** Checks the host paths of this node's replicas, because a health check may pass although the app's disk is gone. */
  async checkPaths({ replicas }: NodeReport): Promise<void> {
    const { platform, nodes } = this.#parts;
    const failures = new Map<string, string>();
    for (const { name, spec } of nodes.assignedTo(platform.members.self().aid)) {
      // The start creates missing folders.
      const hasStarted = replicas.some((each) => each.name === name && each.state !== 'starting');
      const [missing] = hasStarted ? await missingPaths(platform, requiredPathsOf(spec)) : [];
      if (missing !== undefined) failures.set(name, `${missing} is missing`);
      else
        for (const path of writtenPathsOf(spec)) {
          const failure = diskFailureAt(path, (await platform.use('hardware')).facts.filesystems());
          if (failure !== undefined) failures.set(name, `the disk of ${path} ${failure}`);
        }
    }
    this.#pathFailures = failures;
  }

  pathProblem({ name, state, detail }: NodeReport['replicas'][number]): Problem | undefined {
    const failure = this.#pathFailures.get(name);
    if (failure === undefined) return undefined;
    const restart = remedy('repairs', `service update ${name} --restart`, ['services.restart', { name }], {
      role: 'admin-key',
    });
    return {
      code: 'SERVICE_FAILING',
      severity: 'critical',
      text: `service ${name} is failing: ${failure}${state === 'failing' && detail !== null ? `; ${detail}` : ''}`,
      summary: failure,
      ...advise`Connect it, or free space on it. If the service does not notice, run ${restart}.`,
    };
  }

  #evidenceOf(
    name: string,
    spec: ServiceSpec,
    { state, detail, wait, runningVersion, withheld }: ReplicaStatus,
  ): Evidence {
    if (withheld !== undefined) return pending(describeWithheld(withheld), 0);
    if (state === 'healthy') return met(systemClock.mono() - (this.#checks.get(name)?.at ?? 0));
    const reason = detail ?? `it is ${state}`;
    if (wait !== undefined && wait.remainingMs < 0) return pending(reason, 0);
    const isCopying = wait?.reason === 'busy' || runningVersion !== undefined;
    return pending(reason, isCopying ? COPYING_MS_MAX : startPeriodOf(spec) + LIMITS.outageGraceMs);
  }
}

function requiredPathsOf(spec: ServiceSpec): readonly string[] {
  const others = [...STAND_INS, ...devicesOf(spec)];
  return nodePathsOf(spec.containers).filter((path) => !others.includes(path) && !PRIVATE_TO_AGENT.test(path));
}

function diskFailureAt(path: string, filesystems: readonly Filesystem[]): string | undefined {
  const [disk] = filesystems
    .filter(({ mount }) => mount === '/' || `${path}/`.startsWith(`${mount}/`))
    .sort((a, b) => b.mount.length - a.mount.length);
  if (disk?.turnedReadOnly === true) return 'has turned read-only';
  if (disk?.usage === 'hung') return 'does not respond';
  return typeof disk?.usage === 'object' && disk.usage.freeBytes < FULL_BYTES ? 'is full' : undefined;
}
