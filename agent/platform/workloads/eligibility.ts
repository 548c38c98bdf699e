/** Whether a node may take a workload, and whether it may keep one. Pure. */
import type { NodeView } from '#mesh/node/state/views.ts';
import { missesOf } from '#mesh/routing/choose.ts';
import type { NodeFacts } from '#mesh/routing/node-facts.ts';
import { parseTerms } from '#mesh/routing/terms.ts';
import { isRemote, mayRunOwn } from '../peers/remote.ts';
import { hasFailedFeature } from '../health/health.ts';
import { factsOf } from '../peers/selection.ts';
import type { WorkloadKind } from './workloads.ts';

const FEATURES: Readonly<Record<WorkloadKind, string>> = {
  task: 'tasks',
  worker: 'pools',
  service: 'services',
  plugin: 'plugins',
  voice: 'voice',
  action: 'actions',
  backup: 'objects',
};

const NOT_NAMED = 'is a remote device, and not chosen for it';

export interface Constraints {
  /** The kind of workload. Defaults to `service`. */
  readonly kind?: WorkloadKind;
  /** The identities of the only nodes that may run the workload. Empty allows all nodes. */
  readonly on: readonly string[];
  /** True if the workload runs on every matching node, including remote devices. */
  readonly isGlobal?: boolean;
  /** The node requirements, in the syntax of `--needs`. */
  readonly needs: string;
  /** Further reasons for eviction that only the feature knows, such as a missing secret. */
  readonly prohibitions?: readonly string[];
}

export interface Eligibility {
  /** Why the node gets no new workload; empty if it can. One that runs there moves when another node can take it. */
  readonly obstacles: readonly string[];
  /** Why the node must give the workload up even if no other can take it. */
  readonly prohibitions: readonly string[];
}

/**
 * Whether this kind of workload may run on a drained, unhealthy or distrusted node. An action, such as a reboot, is
 * most needed there.
 */
const isMaintenance = (kind: WorkloadKind): boolean => kind === 'action';

/** Whether the node's rights were taken away, as opposed to not yet earned. */
export function isSuspended({ access, role }: NodeView): boolean {
  return access?.suspended != null || role === 'quarantine';
}

/** The subject of the problem `SENTINEL_RESTRICTED` once more than half of the other members restrict this node. */
export const RESTRICTED_BY_MAJORITY = 'majority';

/**
 * Whether a node may run workloads. This node assumes that it may unless it is suspended, because it cannot see how
 * much the other nodes trust it.
 */
function mayHost(node: NodeView): boolean {
  return mayRunOwn(node) || (node.self && node.role === 'member' && !isSuspended(node));
}

/** A node as the routing engine sees it for one kind of workload. */
export function factsFor(node: NodeView, kind: WorkloadKind): NodeFacts {
  const facts = factsOf(node);
  const failed = hasFailedFeature(node, FEATURES[kind])
    ? [{ kind: `its ${FEATURES[kind]} feature failed to start`, critical: true }]
    : [];
  const remote = kind === 'task' && isRemote(node) && !node.self ? [{ kind: NOT_NAMED, critical: true }] : [];
  return { ...facts, troubles: [...(isMaintenance(kind) ? [] : facts.troubles), ...failed, ...remote] };
}

export function eligibility(
  node: NodeView,
  { kind = 'service', on, needs, isGlobal = false, prohibitions: given = [] }: Constraints,
): Eligibility {
  const terms = parseTerms(needs);
  const facts = factsFor(node, kind);
  const isMeantForIt = isGlobal || on.includes(node.aid) || isMaintenance(kind);
  const prohibitions = [
    ...(isRemote(node) && !isMeantForIt ? [NOT_NAMED] : []),
    ...(!mayHost(node) && !isMaintenance(kind) ? [`may not run work; see \`robonet node ${node.name}\``] : []),
    ...(terms.kind === 'problem'
      ? []
      : terms.value.flatMap((term) => (term.what === 'trust' ? (term.miss(facts) ?? []) : []))),
    ...given,
  ];
  if (on.length > 0 && !on.includes(node.aid)) return { obstacles: ['not chosen for it'], prohibitions };
  // The right to host replaces the asking node's own trust, so that every node reaches the same verdict.
  const misses = terms.kind === 'problem' ? [terms.problem] : missesOf({ ...facts, trusted: true }, terms.value);
  return { obstacles: [...new Set([...misses, ...prohibitions])], prohibitions };
}

/** The refusal of a node that runs no work for others. */
export const TASKS_OFF = 'its setting `tasks` is false';
