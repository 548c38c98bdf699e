/** What happens to the backups whose disk or credentials a node has when it is taken out. Pure. */
import { type Consequence, isPermanent, type NodeChange } from '#agent/platform/health/consequence.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Destination } from '../model/schemas.ts';
import { hasLeftMesh } from './coverage.ts';
import { isRemoteAddress } from '../storage/address.ts';
import { labelOf, titleOf } from './report.ts';

export interface Backups {
  readonly all: readonly Destination[];
  /** Returns the identities of the nodes that have the credentials of a remote target. */
  runnersOf(path: string): readonly string[];
}

export function backupConsequences(backups: Backups, node: NodeView, change: NodeChange): readonly Consequence[] {
  if (change === 'readdress') return [];
  const needsNode = ({ host, path }: Destination): boolean => {
    const runners = backups.runnersOf(path);
    return host === node.name || (runners.length === 1 && runners[0] === node.aid);
  };
  const usable = backups.all.filter((each) => (each.schedule ?? each.lastGood) !== null && !hasLeftMesh(each));
  const affected = usable.filter(needsNode);
  return affected.map((backup) => {
    const common = { kind: 'backup', name: backup.path, facts: [fact('on-schedule', titleOf(backup))] };
    if (!isPermanent(change)) {
      const text = `${titleOf(backup)} can neither run nor be restored while ${node.name} is off`;
      return { ...common, impact: 'stops', text };
    }
    const hasDisk = !isRemoteAddress(backup.path, true);
    const fate = hasDisk ? `its disk leaves with ${node.name}` : `only ${node.name} runs it`;
    const rest = affected.length === usable.length ? '; no other backup remains' : '';
    return {
      ...common,
      impact: hasDisk ? 'loses' : 'stops',
      text: `${titleOf(backup)} ends, because ${fate}${rest}`,
      next: `${hasDisk ? 'Keep that disk. ' : ''}Schedule a backup on another node.${scheduleAdvice(backup, node)}`,
    };
  });
}

/** A schedule outlasts its node, because a replacement of that node takes it over. */
function scheduleAdvice({ host, schedule }: Destination, node: NodeView): string {
  if (schedule === null || host !== node.name) return '';
  return ' This one is then reported as critical, until you end its schedule.';
}

/** Says that a good backup is out of reach, before its next run is overdue. `host` is the node that has its disk. */
export function unreachableProblems(backup: Destination, host: NodeView, mayBeAway: boolean): readonly Problem[] {
  const isOffline = !host.self && (host.liveness === 'down' || host.liveness === 'stopped');
  if (!isOffline || mayBeAway || backup.schedule === null || backup.lastGood === null) return [];
  return [
    {
      code: 'BACKUP_UNREACHABLE',
      severity: 'notice',
      scope: 'mesh',
      subject: titleOf(backup),
      title: labelOf(backup),
      text: `${titleOf(backup)} can neither run nor be restored while ${host.name} is offline`,
      plain: { data: `The backup on ${host.name} is out of reach.` },
      next: `Bring ${host.name} back online.`,
      dependsOn: [fact('online', host.aid)],
    },
  ];
}

/** Says that the folder of a good backup has turned out to be missing or empty, before its next run fails. */
export function absentProblem(backup: Destination, host: NodeView): Problem {
  return {
    code: 'BACKUP_UNREACHABLE',
    severity: 'warning',
    scope: 'mesh',
    subject: titleOf(backup),
    title: labelOf(backup),
    text: `${titleOf(backup)} is out of reach: its folder is missing or empty`,
    next: `Check that its disk is connected to ${host.name} and mounted.`,
    dependsOn: [fact('online', host.aid)],
  };
}
