/** What another node needs to continue a restore from a remote target: the plan, and how far it has got. */
import * as z from 'zod';
import { parseRecoveryFile, recoveryLines } from '#agent/features/storage/objects/public/recovery-file.ts';
import { type PinnedPlan, type RestoreOrder, STORED_FILES } from '../public/restore.ts';
import type { FixedPlan, StoredPlan } from './restore-plans.ts';

/** The checkpoint of a restore. It is saved before anything is copied, and after each item. */
export const restoreProgress = z.object({
  /** The app's last import before this restore. */
  lastImport: z.number().optional(),
  /**
   * One character for each item of the plan: 1 if it is applied, else 0. The items' names would not fit into a
   * checkpoint.
   */
  applied: z.string(),
});
export type RestoreProgress = z.output<typeof restoreProgress>;

const itemsOf = ({ grants }: PinnedPlan): string[] => [STORED_FILES, ...Object.keys(grants)];

export function progressOf({ plan, applied, before }: StoredPlan): RestoreProgress {
  const flags = itemsOf(plan).map((item) => Number(applied.includes(item)));
  return { lastImport: before?.lastImport, applied: flags.join('') };
}

/**
 * Adds the items that other nodes have applied to this node's stored plan. Removes nothing that the plan already
 * records.
 */
export function mergeProgress(stored: StoredPlan, { lastImport, applied }: RestoreProgress): void {
  const done = itemsOf(stored.plan).filter((_, index) => applied[index] === '1');
  stored.applied.push(...done.filter((item) => !stored.applied.includes(item)));
  stored.before ??= { lastImport };
}

/**
 * Returns the stored plan for a node that takes a restore over. Drops the plan's credentials in favour of the approved
 * credentials, because rclone runs as root and its options can name programs.
 */
export function inheritedPlan(
  { plan: id, request, node }: RestoreOrder,
  { salt, key, plan, nodes }: FixedPlan,
): StoredPlan {
  const withoutCredentials = recoveryLines({ ...parseRecoveryFile(key, 'the key'), targets: {} }).join('\n');
  const remaining = nodes.filter((each) => each !== node);
  return { id, request, salt, key: withoutCredentials, plan, nodes: remaining, applied: [], attempts: 1 };
}
