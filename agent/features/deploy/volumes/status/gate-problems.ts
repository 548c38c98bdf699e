/** The problems of this node's sync gate: saves that wait, apps that it keeps from failing over, and containers that were kept. */
import type { Problem } from '#agent/platform/health/health.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import type { Holder } from '../holder/holder.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { roleFor } from './advice.ts';

export function gateProblems(sides: readonly { set: LocalSet; holder?: Holder | undefined }[]): readonly Problem[] {
  return sides.flatMap(({ set, holder }) => {
    const gap = holder?.gapBeforeFailover;
    return [
      ...(holder !== undefined && areSavesWaiting(set, holder) ? [savesWaiting(set)] : []),
      ...(gap?.cause === 'started-ungated' ? [restartNeeded(set)] : []),
      ...(gap?.isBesideFile === true ? [filesBeside(set)] : []),
      ...keptContainers(set),
    ];
  });
}

/** Whether a sync has outlasted the time after which a holder with a quorum releases it, or the next one would. */
function areSavesWaiting({ parts, workload, record }: LocalSet, { syncs }: Holder): boolean {
  if (!parts.gates.state(workload).isHolding || parts.plans.get(workload)?.use !== 'running') return false;
  const isUp = (node: string): boolean => parts.platform.members.get(node)?.liveness === 'up';
  if (parts.leases.isCutOff && !record.standbys.every(isUp)) return true;
  return syncs.awaitsRecord && syncs.waitingMs > LIMITS.syncTransferMsMax + LIMITS.roundMs;
}

function savesWaiting({ parts, service }: LocalSet): Problem {
  const cause = `${parts.platform.members.self().name} has lost its quorum and cannot copy them`;
  return {
    code: 'VOLUME_SAVES_WAITING',
    severity: 'warning',
    subject: service,
    service,
    text: `the saves of ${service} are waiting, because ${cause}`,
    summary: `saves are waiting, because ${cause}`,
    next: 'Check its network cable, and that the other nodes are on.',
  };
}

function restartNeeded({ parts, service }: LocalSet): Problem {
  const restart = remedy('repairs', `app restart ${service}`, ['services.restart', { name: service }], {
    role: roleFor(parts, [service]),
  });
  return {
    code: 'VOLUME_RESTART_NEEDED',
    severity: 'notice',
    subject: service,
    service,
    text: `${service} cannot fail over until it has restarted once`,
    summary: 'no automatic failover until the next restart',
    ...advise`Run ${restart}.`,
  };
}

function filesBeside({ service }: LocalSet): Problem {
  return {
    code: 'VOLUME_FILES_BESIDE',
    severity: 'notice',
    subject: service,
    service,
    text: `${service} cannot fail over, because it saves files beside a mounted file, and its saves cannot wait until a standby has those`,
    summary: 'no automatic failover, because of files beside a mounted file',
    next: 'Mount a folder with those files instead of the single file.',
  };
}

function keptContainers({ parts, service, workload }: LocalSet): readonly Problem[] {
  const names = parts.gates.keptContainers(workload);
  if (names.length === 0) return [];
  const node = parts.platform.members.self().name;
  return [
    {
      code: 'VOLUME_CONTAINER_KEPT',
      severity: 'warning',
      subject: service,
      service,
      text: `${service} may lack the last state of files that it had saved beside a mounted file; they are in the container ${names.join(' and ')}`,
      ...advise`${inTerminal(`On ${node}, copy them with \`podman cp\`, and then run \`podman rm --depend --filter name=robonet_kept.${service}.\`.`)} Removing the volumes of ${service} deletes them too.`,
    },
  ];
}
