/** Chooses a node's next step for one app. Pure; docs/internals/app-life.md has the state diagram. */

/**
 * The phase of an update that can be undone. `begun`: new connections wait. `marked`: the snapshot to return to is
 * recorded. `trial`: the new version was started. `rejected`: the new version has failed, and the leader must assign
 * another.
 */
export type UpdatePhase = 'none' | 'begun' | 'marked' | 'trial' | 'rejected';

/**
 * How far a start has come. `cleared`: nothing of another version is in the way. `recorded`: the volumes have recorded
 * the version.
 */
export type StartPhase = 'none' | 'prepared' | 'cleared' | 'recorded';

export interface UpdateFacts {
  readonly update: UpdatePhase;
  /** The version whose writes to the volumes can still be undone. */
  readonly dataOnTrial: 'none' | 'assigned' | 'other';
  /** The state of an update whose data stays, although its version has not passed its trial. */
  readonly keptUpdate: 'none' | 'open' | 'failed';
  /** True if the owner has not asked for the assigned version to run on the data of the kept update. */
  readonly awaitsChoice: boolean;
  /** True if the kept update has left some containers unchanged. They keep running when it fails. */
  readonly sparesContainers: boolean;
  readonly areClientsHeld: boolean;
  /** True if another version was last healthy, and could return. */
  readonly canReturn: boolean;
  /** True if clients last reached the app's volumes through another version. */
  readonly changesVersion: boolean;
}

export interface Facts extends UpdateFacts {
  readonly process: 'none' | 'assigned' | 'other' | 'stopping' | 'frozen';
  readonly start: StartPhase;
}

export type Step =
  | 'prepare'
  | 'hold-clients'
  | 'stop-earlier'
  | 'mark-data'
  | 'start'
  | 'check'
  | 'judge'
  | 'resume-trial'
  | 'abandon-trial'
  | 'commit-data'
  | 'undo-data'
  | 'stop-failed'
  | 'await-choice'
  | 'await-stop'
  | 'await-lease'
  | 'await-rollback';

export function nextStep(facts: Facts): Step {
  const { process, update, dataOnTrial, keptUpdate, areClientsHeld } = facts;
  // After a kept update has failed, a version runs only in part.
  const runsInPart = keptUpdate === 'failed' && dataOnTrial === 'none';
  if (runsInPart && process === 'assigned') return nextStep({ ...facts, process: 'other' });
  // A start that has begun was allowed, although it may be the last that is.
  const awaitsChoice = facts.awaitsChoice && update !== 'marked';
  if (process === 'stopping') return 'await-stop';
  if (process === 'frozen') return 'await-lease';
  const isRunning = process === 'assigned';
  if (update === 'trial') return isRunning ? 'judge' : 'abandon-trial';
  const mayRun = update !== 'rejected' && !awaitsChoice;
  if (isRunning && mayRun && dataOnTrial !== 'other') return stepWhileRunning(facts);
  const isAboutToBeTried = update === 'marked' && dataOnTrial === 'assigned';
  // A version that runs while connections are not held has served clients, so its data must stay.
  if (dataOnTrial !== 'none' && !isAboutToBeTried) return isRunning && !areClientsHeld ? 'commit-data' : 'undo-data';
  if (mayRun) return stepTowardsStart(facts);
  const mayRunChanged = process !== 'none' && !facts.sparesContainers;
  if (keptUpdate === 'open' || (keptUpdate === 'failed' && mayRunChanged)) return 'stop-failed';
  return update === 'rejected' ? 'await-rollback' : 'await-choice';
}

/** Whether another version serves, and the update has not touched it yet. A version on trial has served nobody. */
export function isUndisturbed({ process, update, areClientsHeld, dataOnTrial, keptUpdate }: Facts): boolean {
  const isUpdating = update !== 'none' || areClientsHeld || dataOnTrial !== 'none' || keptUpdate !== 'none';
  return process === 'other' && !isUpdating;
}

/** Whether the step is the first that interrupts another version which is serving. */
export function beginsToInterrupt(step: Step, facts: Facts): boolean {
  return isUndisturbed(facts) && (step === 'hold-clients' || step === 'stop-earlier');
}

/** Returns the next step while the assigned version runs. An earlier agent may have left a trial open. */
function stepWhileRunning({ update, areClientsHeld, canReturn, dataOnTrial, keptUpdate }: Facts): Step {
  if (update !== 'none' || (areClientsHeld && canReturn)) return 'resume-trial';
  return dataOnTrial === 'none' && keptUpdate === 'none' ? 'check' : 'commit-data';
}

/**
 * Returns the next step towards starting the assigned version. The earlier version keeps serving until everything that
 * the new version needs is on the node.
 */
function stepTowardsStart({ process, start, update, canReturn, changesVersion }: Facts): Step {
  if (start === 'none') return 'prepare';
  if (canReturn && update === 'none') return 'hold-clients';
  if (process === 'other' && start === 'prepared') return 'stop-earlier';
  return changesVersion && update !== 'marked' && start !== 'recorded' ? 'mark-data' : 'start';
}
