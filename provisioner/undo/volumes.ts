/**
 * Checks that an undo loses no data. It deletes the agent's state folder, and with it the volumes that the node holds.
 */
import * as z from 'zod';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import type { Reply } from '#provisioner/sponsor/agent-replies.ts';

export const volumeListSchema = z.object({
  volumes: z.array(z.object({ service: z.string(), name: z.string(), holder: z.string() })),
});

/**
 * The agent command that checks for data with no other copy. It also covers stored files, and a node that has left its
 * mesh.
 */
export const PURGE_CHECK = ['agent', 'uninstall', '--dry-run', '--purge', '--if-copied'] as const;

/**
 * Returns an error if the agent replied that it has the only copy of some data. Otherwise null.
 */
export function onlyCopiesFault(reply: Reply<unknown>): Fault | null {
  const hasOnlyCopies = reply.kind === 'refused' && reply.code === ERROR_CODE.nodeHasOnlyCopies;
  return hasOnlyCopies ? new Fault(ERROR_CODE.hostHoldsData, printable(reply.message)) : null;
}

/**
 * Returns an error unless the node is known to hold no volumes. A standby may lack the holder's latest writes, so a
 * copy is not enough.
 */
export function volumesFault(node: string, reply: Reply<z.infer<typeof volumeListSchema>>): Fault | null {
  if (reply.kind === 'refused') {
    return new Fault(
      ERROR_CODE.hostHoldsData,
      printable(`${node} may hold volumes, and cannot list them: ${reply.message}`),
      {
        next: 'Run `robonet doctor` there. To remove it with any data that it has, add --force.',
      },
    );
  }
  const held = reply.value.volumes.filter(({ holder }) => holder === node);
  if (held.length === 0) return null;
  const names = held.map(({ service, name }) => `${service}/${name}`).join(', ');
  return new Fault(ERROR_CODE.hostHoldsData, printable(`${node} holds the data of ${names}`));
}
