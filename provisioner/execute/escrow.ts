/** Moves a new member's next key into escrow. A failure here does not undo the membership. */
import { isFault } from '#core/errors/fault.ts';
import { type HostRun, warn } from '#provisioner/execute/run.ts';
import { collectNextKey } from '#provisioner/escrow/collect.ts';

/** Moves the host's next key into escrow, or warns that the key is still on the host. */
export async function escrowNextKey(run: HostRun): Promise<void> {
  if (run.escrow === null || run.joined === null) return;
  try {
    run.escrowed = await collectNextKey(run.target, run.escrow, run.label, {
      signal: run.signal,
      fingerprint: run.joined.fingerprint,
      destination: run.destination,
    });
  } catch (error) {
    if (!isFault(error)) throw error;
    warn(run, `its next key is still on the host: ${error.message}; run \`provision escrow pull ${run.label}\``);
  }
}
