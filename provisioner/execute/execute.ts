/**
 * Executes a plan on one host while renewing its lease, and rolls back if a step fails or the user interrupts. If the host becomes unreachable, its
 * guard process rolls back instead (`target-scripts.ts`).
 */
import { setTimeout as wait } from 'node:timers/promises';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault, isFault } from '#core/errors/fault.ts';
import type { Step } from '#provisioner/plan/step.ts';
import { leaseIntervalMs, rollbackTimeoutMs } from './limits.ts';
import type { HostRun } from './run.ts';
import { escrowNextKey } from './escrow.ts';
import {
  configureHost,
  installExecutable,
  installPodman,
  setClass,
  installService,
  verifyAgent,
  writeManifest,
} from './install.ts';
import { confirmMembership, foundMesh, joinMesh, makeInvitation } from './membership.ts';
import { pushAgent } from './push-agent.ts';
import { clearLeftovers, closeStaging, openStaging } from './staging.ts';
import { upgradeAgent } from './upgrade.ts';
import { leaseScript, revertScript, rollbackScript } from './target-scripts.ts';

/** Runs all steps, or rolls back and throws. */
export async function execute(steps: readonly Step[], run: HostRun): Promise<void> {
  const ended = new AbortController();
  const lease = renewLease(run, ended.signal);
  try {
    for (const [index, step] of steps.entries()) {
      if (run.signal.aborted)
        throw new Fault(ERROR_CODE.provisionInterrupted, `${run.label} was interrupted before: ${step.kind}`);
      run.report({ kind: 'step', step, index, count: steps.length });
      await perform(step, run);
    }
  } catch (error) {
    const fault = asFault(error, run);
    run.report({ kind: 'undoing', why: fault.message });
    throw await takeBack(fault, run);
  } finally {
    ended.abort();
    await lease;
  }
}

/** Runs one step. The compiler checks that every kind of step has a case. */
function perform(step: Step, run: HostRun): Promise<void> {
  switch (step.kind) {
    case 'clear-leftovers':
      return clearLeftovers(step.paths, run);
    case 'configure-host':
      return configureHost(step, run);
    case 'set-class':
      return setClass(step, run);
    case 'install-podman':
      return installPodman(run);
    case 'open-staging':
      return openStaging(run);
    case 'push-agent':
      return pushAgent(step, run);
    case 'verify-agent':
      return verifyAgent(step, run);
    case 'write-manifest':
      return writeManifest(step, run);
    case 'install-executable':
      return installExecutable(run);
    case 'upgrade-agent':
      return upgradeAgent(run);
    case 'install-service':
      return installService(step, run);
    case 'make-invitation':
      return makeInvitation(step, run);
    case 'join-mesh':
      return joinMesh(step, run);
    case 'found-mesh':
      return foundMesh(step, run);
    case 'confirm-membership':
      return confirmMembership(run);
    case 'escrow-next-key':
      return escrowNextKey(run);
    case 'close-staging':
      return closeStaging(run);
  }
}

/**
 * Renews the lease on the staging folder until `ended` is aborted. A failed renewal is ignored, because the running
 * step fails too.
 */
async function renewLease(run: HostRun, ended: AbortSignal): Promise<void> {
  for (let count = 1; !ended.aborted; count += 1) {
    try {
      await wait(leaseIntervalMs, undefined, { signal: ended });
      if (run.staging !== null)
        await run.target.run({
          argv: ['sh', '-c', leaseScript, 'robonet-provision', run.staging, String(count)],
          timeoutMs: leaseIntervalMs * 4,
        });
    } catch (error) {
      if (error instanceof Error && error.name === 'AbortError') return;
      if (isFault(error, ERROR_CODE.hostConnectionLost)) return;
      if (!isFault(error)) throw error;
    }
  }
}

/** Runs the target's undo scripts and revokes the invitation. Returns the fault with its updated effect. */
async function takeBack(fault: Fault, run: HostRun): Promise<Fault> {
  // A failed rollback must not hide the first fault.
  if (run.invitation !== null) await run.sponsor?.revoke(run.invitation.tokenId).catch(ignoreFault);
  if (run.staging === null) return fault;
  const membersDisagree = run.joined !== null || fault.code === ERROR_CODE.hostIdentityUnconfirmed;
  const script = membersDisagree ? revertScript : rollbackScript;
  if (fault.code !== ERROR_CODE.hostConnectionLost) {
    const argv = ['sh', '-c', script, 'robonet-provision', run.staging];
    const done = await run.target.run({ argv, timeoutMs: rollbackTimeoutMs }).catch(ignoreFault);
    if (done?.exitCode === 0) {
      run.staging = null;
      return fault;
    }
  }
  return new Fault(fault, fault.message, {
    effect:
      'The host did not confirm the rollback. It rolls back by itself within a minute, unless it had already joined or is too busy.',
    next: fault.next,
    cause: fault,
  });
}

function asFault(error: unknown, run: HostRun): Fault {
  if (isFault(error)) return error;
  if (error instanceof Error && error.name === 'AbortError')
    return new Fault(ERROR_CODE.provisionInterrupted, `${run.label} was interrupted`, { cause: error });
  throw error;
}
