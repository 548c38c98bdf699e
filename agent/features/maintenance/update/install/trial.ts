/** A new release checks that the node has regained its earlier state. After a rollback, the previous release reports what happened. */
import { join } from 'node:path';
import { systemClock } from '#agent/platform/time/clock.ts';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { readWholeFile, removeFile, replaceFile } from '#core/node/disk.ts';
import { SECOND } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { RETURNED_NAME, TRIAL_NAME } from '#provisioner/plan/gate.ts';
import {
  CUT_OFF_TRIAL_MS_MAX,
  ROLLOUT_TRIAL_MS_MIN,
  SIGNATURE_BYTES_MAX,
  TRIAL_MS_MAX,
  TRIAL_MS_MIN,
} from '../public/limits.ts';
import { forgetPlaced, keepPlaced } from './pushed.ts';
import { judgeTrial, readTrial, type TrialNote } from './trial-file.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

export interface TrialParts {
  readonly node: Pick<MeshNode, 'status' | 'record'>;
  readonly stateDirectory: string;
  readonly clockRate: number;
  /** Returns what worked on this node before the update and fails now, or null. Given only in a rollout. */
  readonly broken?: (() => string | null) | undefined;
  /** Called when the trial fails. The agent must then exit, so that the previous release starts. */
  readonly onFatal: (fault: unknown) => void;
}

const LOOK_MS = SECOND / 2;

/** Reports a rollback and monitors a trial. Returns a function that stops monitoring. */
export function settleUpdate(parts: TrialParts): () => void {
  const { node, stateDirectory, clockRate, broken, onFatal } = parts;
  const [trialPath, returnedPath] = [TRIAL_NAME, RETURNED_NAME].map((name) => join(stateDirectory, name)) as [
    string,
    string,
  ];
  const returned = noteAt(returnedPath);
  if (returned !== undefined) {
    const why = returned.bad ?? `it exited ${String(returned.starts - 1)} times`;
    const data = { release: returned.to.version, build: returned.to.build };
    node.record({
      code: 'UPDATE_RETURNED',
      severity: 'warning',
      text: `release ${named(returned.to)} was rolled back: ${why}; running ${named(returned.from)} again`,
      data,
    });
    orGoOn(() => {
      forgetPlaced(stateDirectory);
    });
  }
  removeFile(returnedPath);

  const trial = ownTrial(stateDirectory);
  if (trial === undefined) {
    removeFile(trialPath);
    return () => undefined;
  }
  const began = systemClock.mono();
  let maxMs = TRIAL_MS_MAX;
  const timer = systemClock
    .every(LOOK_MS, () => {
      const { state, nodes, self: own } = node.status();
      const peersUp = nodes.filter(({ self, liveness }) => !self && liveness === 'up').length;
      const runsMs = (systemClock.mono() - began) * clockRate;
      if (isRemote(own) && peersUp === 0) maxMs = Math.min(CUT_OFF_TRIAL_MS_MAX, runsMs + TRIAL_MS_MAX);
      const verdict = judgeTrial(
        trial.expected,
        { runsMs, isMember: state === 'member', peersUp, broken: broken?.() ?? null },
        { minMs: broken === undefined ? TRIAL_MS_MIN : ROLLOUT_TRIAL_MS_MIN, maxMs },
      );
      if (verdict === 'open') return;
      clearInterval(timer);
      if (verdict === 'good') {
        orGoOn(() => {
          keepPlaced(stateDirectory);
        });
        removeFile(trialPath);
        node.record({
          code: 'UPDATE_DONE',
          severity: 'notice',
          text: `release ${named(trial.to)} is in use; the previous release was ${named(trial.from)}`,
          data: { release: trial.to.version, build: trial.to.build },
        });
        return;
      }
      onFatal(failTrial(stateDirectory, trial, verdict.bad));
    })
    .unref();
  return () => {
    clearInterval(timer);
  };
}

/** Returns the trial of the running release, if it has one. */
export function ownTrial(stateDirectory: string): TrialNote | undefined {
  const trial = noteAt(join(stateDirectory, TRIAL_NAME));
  // The build differs if power failed before the new executable was installed.
  return trial?.to.build === buildIdentity.build ? trial : undefined;
}

/** Marks the trial as failed, and returns the fault with which the agent must exit. The next start rolls back. */
export function failTrial(stateDirectory: string, { to }: TrialNote, cause: string): Fault {
  const path = join(stateDirectory, TRIAL_NAME);
  const text = textOf(readWholeFile(path, SIGNATURE_BYTES_MAX) ?? new Uint8Array(0)) ?? '';
  replaceFile(path, utf8(`${text}bad: ${cause}\n`));
  return new Fault(ERROR_CODE.releaseRolledBack, `rolling back release ${named(to)}: ${cause}`);
}

/**
 * Runs an action and ignores its fault, because a disk error while keeping a release for peers must not stop this node.
 */
function orGoOn(action: () => void): void {
  try {
    action();
  } catch (error) {
    if (!isFault(error)) throw error;
  }
}

function noteAt(path: string): TrialNote | undefined {
  const bytes = readWholeFile(path, SIGNATURE_BYTES_MAX);
  return bytes === undefined ? undefined : readTrial(textOf(bytes) ?? '');
}

function named({ version, build }: { readonly version: string; readonly build: string }): string {
  return `${version} (${build})`;
}
