/** What the components of the running feature share. */
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Demand } from './contract.ts';
import type { Pool } from './pool.ts';
import type { VolumeSet } from './records.ts';
import { REPLICATION_SKILL } from './support.ts';

export interface Parts {
  readonly platform: Platform;
  readonly sets: FeatureStore<VolumeSet>;
  readonly pool: Pool;
  /** Undefined until the services feature has connected. */
  demandOf?: (service: string) => Demand | undefined;
}

export function memberOf({ platform }: Parts, node: string): NodeView | undefined {
  return platform.members.list().find(({ aid, liveness }) => aid === node && liveness !== 'left');
}

export const nameOf = (parts: Parts, node: string): string => memberOf(parts, node)?.name ?? node.slice(0, 15);

export const isOnline = ({ platform }: Parts, node: string): boolean => platform.members.online().some(({ aid }) => aid === node);

export const canReplicate = (parts: Parts, node: string): boolean => memberOf(parts, node)?.capabilities?.skills.includes(REPLICATION_SKILL) === true;
