/** Chooses what happens to a live folder. Pure. */
import type { FolderRecord } from './port.ts';

export interface FolderFacts extends Pick<FolderRecord, 'state' | 'isUnwanted'> {
  readonly isFile: boolean;
  /** True if an approved removal has deleted the volume. */
  readonly isDeleted: boolean;
  /** Whether an app uses the volume. Undefined until this agent has read the record with a quorum, and has a plan. */
  readonly isUsed: boolean | undefined;
  /** True while Docker may still use the folder. */
  readonly isMovingIn: boolean;
  /** True if the volume has begun another epoch since its files were returned. */
  readonly hasNewEpoch: boolean;
  /**
   * This node's right to the volume. `none`: it lacks the present data, or the data is being replaced. `unknown`: the
   * agent has only just started.
   */
  readonly lease: 'none' | 'unknown' | 'ended' | 'valid';
}

export type FolderStep = 'none' | 'forget' | 'close' | 'protect' | 'adopt' | 'show' | 'note-copy' | 'give-back';

export function nextFolderStep(facts: FolderFacts): FolderStep {
  const { state, isUnwanted, isDeleted, isUsed, isMovingIn, hasNewEpoch, lease } = facts;
  if (isDeleted) return 'forget';
  // A returned folder has the app's newest files only until the volume can change again.
  if (state === 'returned') return isUsed === true || hasNewEpoch ? 'forget' : 'none';
  const mustReturn = isUsed === false || isUnwanted || state === 'returning';
  if (state === 'claimed' && mustReturn) return 'forget';
  if (facts.isFile) return nextFileStep(facts);
  if (state === 'claimed') return lease === 'valid' && isUsed === true && !isMovingIn ? 'adopt' : 'none';
  if (lease === 'unknown') return 'none';
  if (lease !== 'valid') return lease === 'none' ? 'close' : 'protect';
  if (state === 'adopting') return 'adopt';
  return mustReturn ? 'give-back' : 'show';
}

/** A single file is never mounted, because an editor could then not replace it. It changes only once its app is removed. */
function nextFileStep({ state, isUnwanted, isUsed, isMovingIn, lease }: FolderFacts): FolderStep {
  if (isUnwanted) return 'forget';
  if (state === 'claimed') return isUsed === true && !isMovingIn ? 'note-copy' : 'none';
  if (lease !== 'valid') return 'none';
  return isUsed === false ? 'give-back' : 'note-copy';
}
