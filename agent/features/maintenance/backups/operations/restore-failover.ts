/** What another node needs to continue a restore from a remote target: the plan, and how far it has got. */
import * as z from 'zod';
import { parseRecoveryFile, recoveryLines } from '#agent/features/storage/objects/public/recovery-file.ts';
import { type PinnedPlan, type RestoreOrder, STORED_FILES } from '../public/restore.ts';
import type { FixedPlan, StoredPlan } from './restore-plans.ts';

/** Saved before anything is copied, and after each item. */
export const restoreProgress = z.object({
  /** The app's last import before this restore. */
  lastImport: z.number().optional(),
  /** A 1 or a 0 for each item of the plan. Their names would not fit a checkpoint. */
  applied: z.string(),
});
export type RestoreProgress = z.output<typeof restoreProgress>;

const itemsOf = ({ grants }: PinnedPlan): string[] => [STORED_FILES, ...Object.keys(grants)];

export function progressOf({ plan, applied, before }: StoredPlan): RestoreProgress {
  const flags = itemsOf(plan).map((item) => Number(applied.includes(item)));
  return { lastImport: before?.lastImport, applied: flags.join('') };
}

/** Adds what other nodes have done. It takes back nothing that this node knows. */
export function mergeProgress(stored: StoredPlan, { lastImport, applied }: RestoreProgress): void {
  const done = itemsOf(stored.plan).filter((_, index) => applied[index] === '1');
  stored.applied.push(...done.filter((item) => !stored.applied.includes(item)));
  stored.before ??= { lastImport };
}

/** rclone runs as root, and its options can name programs. So this node uses the approved credentials, and none from the plan. */
export function inheritedPlan(
  { plan: id, request, node }: RestoreOrder,
  { salt, key, plan, nodes }: FixedPlan,
): StoredPlan {
  const withoutCredentials = recoveryLines({ ...parseRecoveryFile(key, 'the key'), targets: {} }).join('\n');
  const remaining = nodes.filter((each) => each !== node);
  return { id, request, salt, key: withoutCredentials, plan, nodes: remaining, applied: [], attempts: 1 };
}
