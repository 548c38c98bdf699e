/** The inputs that a node uses to answer a query about itself. */
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import type { HealthInterface } from '#agent/features/cluster/status/contract.ts';
import type { Machine } from '#agent/platform/machine/machine.ts';
import type { FeatureState } from '#agent/platform/state/state.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { Row } from '#agent/features/work/queries/public/question.ts';

export type HealthSource = Pick<HealthInterface, 'refresh' | 'current'>;

export interface QuerySources {
  readonly health: HealthSource;
  readonly facts: FactsRoot;
  readonly state: FeatureState;
  readonly machine: Machine;
  readonly mesh: Pick<MeshNode, 'status' | 'ownStatus' | 'ping'>;
  /** One of the query's `subjects`, if the requester wants only the rows about that subject. */
  readonly subject?: string | undefined;
}

/** Computes this node's rows for one query. */
export type Answerer = (around: QuerySources) => Promise<readonly Row[]> | readonly Row[];
