import * as z from 'zod';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { type HostRun, runScript, stagingOf } from '#provisioner/execute/run.ts';
import { readReply } from '#provisioner/sponsor/agent-replies.ts';

const upgradeScript = 'chmod 0755 "$1/agent" && exec "$1/agent" update --self --json';

/**
 * Replaces the installed agent with the staged one. The host itself rolls back if the new agent does not rejoin its
 * mesh.
 */
export async function upgradeAgent(run: HostRun): Promise<void> {
  const result = await runScript(run, upgradeScript, [stagingOf(run)], { timeoutMs: 15 * MINUTE });
  const reply = readReply(result, z.object({ changed: z.boolean() }));
  if (reply.kind === 'refused')
    throw new Fault(
      ERROR_CODE.agentNotUpgraded,
      `${run.label} was not upgraded: ${reply.message}`,
      reply.next === null ? {} : { next: reply.next },
    );
}
