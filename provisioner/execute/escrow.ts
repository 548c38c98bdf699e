/** Moves a new member's next key into escrow. A failure here does not undo the membership. */
import { isFault } from '#core/errors/fault.ts';
import { type HostRun, warn } from '#provisioner/execute/run.ts';
import { collectNextKey } from '#provisioner/escrow/collect.ts';

/** Collects the key, or adds a warning that it is still on the device. */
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
