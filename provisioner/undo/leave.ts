import * as z from 'zod';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import type { HostEvent } from '#provisioner/fleet/colonize-host.ts';
import type { Facts } from '#provisioner/inspect/facts.ts';
import { agentCommand } from '#provisioner/target/paths.ts';
import { readReply, type Reply } from '#provisioner/sponsor/agent-replies.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import { onlyCopiesFault, PURGE_CHECK, volumeListSchema, volumesFault } from './volumes.ts';

export interface LeaveOptions {
  readonly dryRun: boolean;
  /** Continue even if a voter cannot leave, or the node holds volumes. */
  readonly force: boolean;
  readonly report: (news: HostEvent) => void;
  readonly signal: AbortSignal;
}

const membersSchema = z.object({
  self: z.object({ name: z.string() }),
  mesh: z.object({ name: z.string() }).nullable(),
  nodes: z.array(z.object({ self: z.boolean(), voter: z.boolean() })),
});
const departureSchema = z.object({ unrecorded: z.string().optional() });

/**
 * Has the node leave its mesh, and returns whether it did. An ordinary member that cannot reach the mesh only causes a warning.
 * A voter that cannot leave stops the undo, because the other members may need its vote. So does a node that holds volumes.
 */
export async function leaveMesh(
  root: Session,
  { agent, hostname }: Facts,
  { dryRun, force, report, signal }: LeaveOptions,
): Promise<boolean> {
  if (agent === null) return false;
  const ask = async <Value>(words: readonly string[], schema: z.ZodType<Value>): Promise<Reply<Value>> =>
    readReply(await root.run({ argv: [agentCommand, ...words, '--json'], timeoutMs: 3 * MINUTE, signal }), schema);
  const warn = (text: string): false => {
    report({ kind: 'warning', text });
    return false;
  };
  const cannotLeave = (why: string): false =>
    warn(`it cannot leave its mesh (${why}); on a member run: robonet node forget ${quoteWord(hostname)}`);
  const checkData = async (known: Fault | null = null): Promise<false> => {
    const fault = known ?? onlyCopiesFault(await ask(PURGE_CHECK, z.object({})));
    if (fault === null) return false;
    if (!force) throw fault;
    return warn(`${fault.message}; --force deletes its volumes and stored files`);
  };

  if (agent.running ? agent.meshId === null : !agent.ledger) return checkData();
  if (!agent.running) {
    if (dryRun)
      return warn(
        'its agent is stopped and would be started first; the undo stops if it holds volumes, or is a voter that cannot leave',
      );
    await ask(['agent', 'start'], z.object({}));
  }
  const status = await ask(['status'], membersSchema);
  if (status.kind === 'refused') {
    // A missing executable means that an earlier undo was interrupted.
    if (force || agent.sha256 === null) return cannotLeave(status.message);
    throw new Fault(
      ERROR_CODE.voterCannotLeave,
      `${hostname} may be a voter, and its agent does not answer: ${status.message}`,
    );
  }
  const { mesh, self: node } = status.value;
  if (mesh === null) return checkData();
  await checkData(volumesFault(node.name, await ask(['volume', 'list'], volumeListSchema)));
  if (!dryRun) report({ kind: 'waiting', text: `leaving the mesh ${mesh.name}` });
  let reply = await ask(dryRun ? ['leave', '--dry-run'] : ['leave'], departureSchema);
  const loss = onlyCopiesFault(reply);
  if (loss !== null && !force) throw loss;
  if (loss !== null) reply = await ask(['leave', '--yes'], departureSchema);
  // Only an agent that has this flag refuses again, after a move of volumes has failed.
  if (loss !== null && onlyCopiesFault(reply) !== null)
    reply = await ask(['leave', '--yes', '--accept-loss'], departureSchema);
  if (reply.kind === 'reply') {
    const isRecorded = reply.value.unrecorded === undefined;
    return isRecorded ? true : cannotLeave('no voter recorded its departure');
  }
  // The mesh may have promoted the node in the meantime.
  const latest = await ask(['status'], membersSchema);
  const { nodes } = latest.kind === 'reply' ? latest.value : status.value;
  if (!force && nodes.length > 1 && nodes.some(({ self, voter }) => self && voter))
    throw new Fault(
      ERROR_CODE.voterCannotLeave,
      `${hostname} is a voter of ${mesh.name} and cannot leave: ${reply.message}`,
    );
  return cannotLeave(reply.message);
}
