/** Plans a failure drill: what it affects, which node observes it, and the recovery times that it promises. Pure. */
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import type { Conditions } from '#agent/features/security/sentinel/contract.ts';
import { Fault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { TIMING_PROFILES } from '#mesh/consensus/config/timing.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import type { FaultName, Plan } from './contract.ts';
import { planCopiedKey, planSentinel, sentinelTarget } from './defence-plans.ts';
import { errors } from './errors.ts';
import { DRILL_LIMITS as LIMITS } from './limits.ts';

const MEMBERSHIP_MS = 10 * SECOND;
/** The time allowed for a killed agent to restart: its supervisor's pause plus its own start. */
const RESTART_MS = 10 * SECOND;
/** The most disk flushes that one write needs on a node. */
const FLUSHES_PER_WRITE = 4;

const seconds = (ms: number): string => `${String(ms / SECOND)} s`;

export function planDrill(status: StatusView, sentinel: Conditions, fault: FaultName, chosen?: NodeView): Plan {
  const { mesh, nodes } = status;
  const margin = quorumMargin(status) ?? -1;
  const preferred = fault === 'sentinel' ? sentinelTarget(nodes, sentinel, margin) : undefined;
  const node = chosen ?? preferred ?? nodes.find(({ leader }) => leader);
  if (mesh === null || node === undefined || margin < 0)
    throw new Fault(errors.drillCannotRun, 'the mesh has no leader');
  if (!node.self && node.liveness !== 'up') throw new Fault(errors.drillCannotRun, `${node.name} is ${node.liveness}`);
  const others = nodes.filter(
    ({ aid, self, liveness, access }) =>
      aid !== node.aid && (self || liveness === 'up') && access?.rights.host === true,
  );
  const observer = others.find(({ self }) => self) ?? others.find(({ voter }) => voter) ?? others[0];
  if (observer === undefined) throw new Fault(errors.drillCannotRun, 'no second node is online to observe the drill');

  const parties = {
    fault,
    node: { aid: node.aid, name: node.name },
    observer: { aid: observer.aid, name: observer.name },
  };
  if (fault === 'sentinel') return { ...parties, ...planSentinel(node, nodes, sentinel, margin) };
  if (fault === 'copied-key') return { ...parties, ...planCopiedKey(node, observer) };

  const losesQuorum = node.voter && margin === 0 && fault !== 'slow-disk';
  const electionMs = TIMING_PROFILES[mesh.timing].electionMsMax + 700;
  const recoveryMs = fault === 'kill-leader' ? RESTART_MS + MEMBERSHIP_MS : MEMBERSHIP_MS;
  const outageMs = (fault === 'split' ? LIMITS.faultMs : 0) + recoveryMs + electionMs;
  const writesMs =
    fault === 'slow-disk' ? SECOND + FLUSHES_PER_WRITE * LIMITS.diskDelayMs : losesQuorum ? outageMs : electionMs;
  const action = {
    'kill-leader': `The agent on ${node.name} is killed, and its supervisor restarts it. Tasks that run there are interrupted.`,
    split: `${node.name} is cut off from the mesh for ${seconds(LIMITS.faultMs)}. Its repeatable tasks and service replicas may move; its other network traffic is untouched.`,
    'slow-disk': `Each flush of the mesh's state on ${node.name} takes ${String(LIMITS.diskDelayMs)} ms longer for ${seconds(LIMITS.faultMs)}.`,
  }[fault];
  const impact = losesQuorum
    ? `The mesh loses its quorum and is read-only until ${node.name} is back.`
    : `The mesh keeps its quorum${node.leader && fault !== 'slow-disk' ? ' and elects a new leader' : ''}.`;
  return {
    ...parties,
    effects: [
      action,
      impact,
      `${observer.name} measures. The fault ends by itself, even if this command is interrupted.`,
    ],
    targets: [
      { name: 'writes', text: 'longest pause of writes', promisedMs: writesMs },
      ...(fault === 'split'
        ? [{ name: 'detection', text: `${node.name} is shown as down`, promisedMs: MEMBERSHIP_MS } as const]
        : []),
      ...(fault === 'slow-disk'
        ? []
        : [{ name: 'recovery', text: `${node.name} is back`, promisedMs: recoveryMs } as const]),
    ],
  };
}
