/** Verifies the upload, writes the manifest, and installs the executable and the service. */
import { PODMAN_PACKAGES } from '#core/node/install-podman.ts';
import { APT_FUNCTIONS } from '#core/node/shell/scripts.ts';
import { MINUTE } from '#core/time/time.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { serviceTimeoutMs, verifyTimeoutMs } from '#provisioner/execute/limits.ts';
import { mustRun, stagingOf, warn, type HostRun } from '#provisioner/execute/run.ts';
import { installScript, manifestScript, serviceScript, verifyScript } from '#provisioner/execute/target-scripts.ts';
import { executablePath, manifestPath, stateDir } from '#provisioner/target/paths.ts';
import type { StepOf } from '#provisioner/plan/step.ts';
import { classScript, HOST_SETTINGS } from '#provisioner/plan/host-settings.ts';

/** A script that installs Podman with apt. It runs as root, and needs no agent on the host. */
const INSTALL_PODMAN = `${APT_FUNCTIONS}set -eu
command -v apt-get >/dev/null || { echo 'this system has no apt; install Podman 4.3 or later with its own tools' >&2; exit 1; }
in_turn install_packages --no-install-recommends ${PODMAN_PACKAGES.join(' ')} >/dev/null`;

/** Verifies the upload's checksum before anything is executed. */
export async function verifyAgent(step: StepOf<'verify-agent'>, run: HostRun): Promise<void> {
  const result = await mustRun(run, 'verifying the agent', verifyScript, [stagingOf(run)], {
    timeoutMs: verifyTimeoutMs,
  });
  const digest = result.stdout.trim().split(/\s+/)[0] ?? '';
  if (digest !== step.image.sha256)
    throw new Fault(
      ERROR_CODE.uploadCorrupted,
      `the agent on ${run.label} has SHA-256 ${digest.slice(0, 64)}; expected ${step.image.sha256}`,
    );
}

/** Writes the manifest for undo, before any file that it lists is created. */
export async function writeManifest(step: StepOf<'write-manifest'>, run: HostRun): Promise<void> {
  await mustRun(run, 'writing the manifest', manifestScript, [stagingOf(run), stateDir, manifestPath], {
    stdin: `${JSON.stringify(step.manifest)}\n`,
  });
}

/** Moves the staged agent to its final path with an atomic rename. */
export async function installExecutable(run: HostRun): Promise<void> {
  await mustRun(run, 'installing the executable', installScript, [stagingOf(run), executablePath]);
}

/** Runs `robonet agent install` on the host, which installs and starts the agent's service. */
export async function installService(step: StepOf<'install-service'>, run: HostRun): Promise<void> {
  const words = [stagingOf(run), executablePath, step.purge ? 'purge' : 'keep', ...step.created];
  await mustRun(run, 'installing the service', serviceScript, words, { timeoutMs: serviceTimeoutMs });
}

export async function installPodman(run: HostRun): Promise<void> {
  await mustRun(run, 'installing Podman', INSTALL_PODMAN, [], { timeoutMs: 30 * MINUTE });
}

export async function setClass({ nodeClass }: StepOf<'set-class'>, run: HostRun): Promise<void> {
  await mustRun(run, 'setting the class', classScript(nodeClass), [], { timeoutMs: MINUTE });
}

export async function configureHost(step: StepOf<'configure-host'>, run: HostRun): Promise<void> {
  for (const name of step.settings) {
    const { script, afterwards } = HOST_SETTINGS[name];
    await mustRun(run, `configuring ${name}`, script, [], { timeoutMs: 2 * MINUTE });
    if (afterwards !== undefined) warn(run, afterwards);
  }
}
