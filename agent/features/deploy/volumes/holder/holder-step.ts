/** Chooses what a holder does about its service's plan. Pure. The lease and the copies have steps of their own. */
import type { VolumeLayout } from '../public/interfaces.ts';

export interface HolderFacts {
  readonly self: string;
  /** The standbys that could take the volumes now. `layout` can be a round old. */
  readonly standbys: readonly string[];
  readonly layout: VolumeLayout | undefined;
  /** A move, restore, import or takeover is under way. */
  readonly isBusy: boolean;
  readonly isShuttingDown: boolean;
  /** True if this node's own settings forbid work, which other nodes cannot see. */
  readonly refusesWork: boolean;
  readonly hasMoveJustFailed: boolean;
  /** True if this node has only just become the holder. */
  readonly isNew?: boolean;
  /** True if the owner has moved the volumes to this node. `layout` may predate that. */
  readonly isChosen?: boolean;
  /** True if a standby has snapshots of a later epoch than the record's. */
  readonly hasUndoneTakeover: boolean;
  /** True if the fence may be running although no service should use the volumes. */
  readonly hasIdleFence: boolean;
}

export type HolderStep =
  | { readonly kind: 'none' | 'skip-epochs' | 'close-fence' }
  | { readonly kind: 'hand-over'; readonly to: string }
  | { readonly kind: 'shut-down'; readonly to: string | undefined };

export function nextHolderStep(facts: HolderFacts): HolderStep {
  const { self, standbys, layout } = facts;
  const to = layout?.nextHolder;
  if (facts.isBusy) return { kind: 'none' };
  // A shutdown leaves no time for a first copy.
  if (facts.isShuttingDown) return { kind: 'shut-down', to: standbys.find((node) => node === to) ?? standbys[0] };
  if (facts.hasUndoneTakeover) return { kind: 'skip-epochs' };
  const skipsReturn = layout?.isReturn === true && (facts.isNew === true || facts.isChosen === true);
  const mustLeave = (layout?.holder !== self && !skipsReturn) || facts.refusesWork;
  if (mustLeave && to !== undefined && !facts.hasMoveJustFailed) return { kind: 'hand-over', to };
  return { kind: facts.hasIdleFence ? 'close-fence' : 'none' };
}
