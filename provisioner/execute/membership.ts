/**
 * The steps that invite a host, join it to the mesh (or create a mesh on it), and confirm its membership from both
 * sides.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { ensureOperatorKey, formatPublicKey } from '#mesh/driver/operator-key.ts';
import { confirmIntervalMs, confirmTimeoutMs, joinTimeoutMs, joinWaitSeconds } from '#provisioner/execute/limits.ts';
import { lastWords, mustRun, runScript, stagingOf, warn, type HostRun } from '#provisioner/execute/run.ts';
import { depositScript, joinScript } from '#provisioner/execute/target-scripts.ts';
import { agentCommand, manifestPath } from '#provisioner/target/paths.ts';
import type { Manifest } from '#provisioner/target/manifest.ts';
import type { StepOf } from '#provisioner/plan/step.ts';
import { readReply, statusSchema } from '#provisioner/sponsor/agent-replies.ts';
import { checkSponsorPort } from './firewall.ts';

/** Creates a single-use invitation for this host. */
export async function makeInvitation(step: StepOf<'make-invitation'>, run: HostRun): Promise<void> {
  if (run.sponsor === null) throw new Fault(ERROR_CODE.noMeshToJoin, `no member is available to invite ${run.label}`);
  run.invitation = await run.sponsor.invite(step.label, run.signal);
}

/** Joins the host to the mesh. The invitation is passed on standard input, and dropped from `run` once it is used. */
export async function joinMesh(step: StepOf<'join-mesh'>, run: HostRun): Promise<void> {
  const { invitation } = run;
  if (invitation === null) throw new Fault(ERROR_CODE.noMeshToJoin, `there is no invitation for ${run.label}`);
  const peers = run.peers.flatMap((peer) => ['--peer', peer]);
  const argv = ['join', '--token-file', '-', '--json', '--wait', String(joinWaitSeconds), ...peers];
  await enter(run, argv, step.manifest, `${invitation.token}\n`);
  run.invitation = null;
}

/** Founds the mesh on its first host. The user becomes its admin; their private key stays on this machine. */
export async function foundMesh(step: StepOf<'found-mesh'>, run: HostRun): Promise<void> {
  const { name, key } = ensureOperatorKey(process.env);
  await enter(
    run,
    ['init', step.name, '--json', '--operator', `${name}:${formatPublicKey(key.publicKey)}`],
    step.manifest,
    '',
  );
}

async function enter(run: HostRun, argv: readonly string[], manifest: Manifest | null, stdin: string): Promise<void> {
  const staging = stagingOf(run);
  if (manifest !== null)
    await mustRun(run, 'saving the manifest', depositScript, [staging, 'manifest.complete'], {
      stdin: `${JSON.stringify(manifest)}\n`,
    });
  const result = await runScript(run, joinScript, [staging, agentCommand, manifestPath, ...argv], {
    stdin,
    timeoutMs: joinTimeoutMs,
  });
  const reply = readReply(result, statusSchema);
  run.reported = reply.kind === 'reply' ? reply : null;
  if (result.exitCode !== 0) {
    await checkSponsorPort(run);
    const said =
      reply.kind === 'refused' ? `${reply.code === null ? '' : `${reply.code}: `}${reply.message}` : lastWords(result);
    throw new Fault(
      ERROR_CODE.hostNotAdmitted,
      `${run.label} was not admitted: ${said}`,
      reply.kind === 'refused' && reply.next !== null ? { next: reply.next } : {},
    );
  }
}

/**
 * Waits until the host and the inviting node report the same fingerprint and mesh, and the inviting node sees the host
 * online. Throws on a timeout.
 */
export async function confirmMembership(run: HostRun): Promise<void> {
  const deadline = performance.now() + confirmTimeoutMs;
  let last = 'no response from the host or the inviting member';
  while (performance.now() < deadline) {
    const reply =
      run.reported ??
      readReply(
        await run.target.run({ argv: [agentCommand, 'status', '--json'], timeoutMs: 30_000, signal: run.signal }),
        statusSchema,
      );
    run.reported = null;
    if (reply.kind === 'refused') last = `the host reports: ${reply.message}`;
    else if (reply.value.state !== 'member' || reply.value.mesh === null) last = `the host is ${reply.value.state}`;
    else {
      const { self, mesh } = reply.value;
      run.joined = { fingerprint: self.fingerprint, meshId: mesh.id, meshName: mesh.name };
      if (run.sponsor === null) {
        run.confirmedName = self.name;
        return;
      }
      if (mesh.id !== run.sponsor.meshId)
        throw new Fault(
          ERROR_CODE.hostIdentityUnconfirmed,
          `${run.label} is in the mesh ${mesh.name} (${mesh.id.slice(0, 16)}), but the inviting member is in ${run.sponsor.meshName} (${run.sponsor.meshId.slice(0, 16)})`,
        );
      const seen = await run.sponsor.sees(self.fingerprint);
      if (seen?.liveness === 'up') {
        run.confirmedName = seen.name;
        // The fingerprint came over SSH, so it is this host's even if the token was intercepted.
        const refusal = await run.sponsor.verify(self.fingerprint, run.signal);
        if (refusal !== null)
          warn(
            run,
            `it is not verified (${refusal}); to let it start work on others, run \`robonet node verify ${seen.name}\``,
          );
        return;
      }
      // Reuse the host's reply in the next round: a new node is busy copying the mesh's data.
      run.reported = reply;
      last =
        seen === null
          ? `the inviting member lists no node with the fingerprint ${self.fingerprint}`
          : `the inviting member reports it as ${seen.liveness}`;
    }
    await wait(confirmIntervalMs, undefined, { signal: run.signal });
  }
  throw new Fault(
    ERROR_CODE.hostIdentityUnconfirmed,
    `${run.label} and ${run.sponsor?.where ?? 'itself'} did not confirm each other within ${confirmTimeoutMs / 1000} s: ${last}`,
  );
}
