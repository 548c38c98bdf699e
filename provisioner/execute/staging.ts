/** Creates and removes a host's staging folder, and clears the folders of interrupted runs. */
import { setTimeout as wait } from 'node:timers/promises';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { guardPatienceSeconds, leftoverWaitMs } from '#provisioner/execute/limits.ts';
import { lastWords, mustRun, runScript, stagingOf, type HostRun } from '#provisioner/execute/run.ts';
import {
  clearLeftoverScript,
  guardScript,
  OCCUPIED_EXIT,
  openStagingScript,
  rollbackScript,
} from '#provisioner/execute/target-scripts.ts';
import { stagingPrefix } from '#provisioner/target/paths.ts';

/**
 * Creates the staging folder and starts the guard process that rolls back a lost run. The run has exclusive use of the
 * host only from then on, so it inspects the host again.
 */
export async function openStaging(run: HostRun): Promise<void> {
  const result = await runScript(run, openStagingScript, [
    stagingPrefix,
    String(guardPatienceSeconds),
    guardScript,
    rollbackScript,
  ]);
  if (result.exitCode === OCCUPIED_EXIT)
    throw new Fault(ERROR_CODE.hostBeingProvisioned, `another run is provisioning ${run.label}`, { retry: 'now' });
  if (result.exitCode !== 0)
    throw new Fault(
      ERROR_CODE.hostStepFailed,
      `creating the staging folder on ${run.label} failed: ${lastWords(result)}`,
    );
  const dir = result.stdout.trim().split('\n').at(-1) ?? '';
  if (!dir.startsWith(stagingPrefix) || !/^[A-Za-z0-9./_-]+$/.test(dir))
    throw new Fault(
      ERROR_CODE.hostInspectionFailed,
      `${run.label} answered "${dir.slice(0, 80)}" where the staging folder's name was expected`,
    );
  run.staging = dir;
  if (!(await run.isAsPlanned()))
    throw new Fault(ERROR_CODE.hostBeingProvisioned, `${run.label} has changed since it was inspected`, {
      retry: 'now',
    });
}

/**
 * Removes the staging folders of earlier runs. It waits for a live guard process, which rolls back once its lease is no
 * longer renewed, and rolls back a folder whose guard died in a reboot.
 */
export async function clearLeftovers(
  paths: readonly string[],
  run: Pick<HostRun, 'label' | 'signal' | 'report' | 'target'>,
): Promise<void> {
  const deadline = performance.now() + leftoverWaitMs;
  for (const path of paths) {
    for (;;) {
      const state = await runScript(run, clearLeftoverScript, [path]);
      if (state.exitCode === 0) break;
      if (performance.now() > deadline)
        throw new Fault(
          ERROR_CODE.hostBeingProvisioned,
          `${path} on ${run.label} is still in use by another run after ${leftoverWaitMs / 1000} s`,
        );
      run.report({ kind: 'waiting', text: 'waiting for an interrupted run to be cleaned up' });
      await wait(1_000, undefined, { signal: run.signal });
    }
  }
}

/** Removes the staging folder, which makes its guard process exit. */
export async function closeStaging(run: HostRun): Promise<void> {
  await mustRun(run, 'removing the staging folder', 'rm -rf "$1"', [stagingOf(run)]);
  run.staging = null;
}
