/** Reads the result of `backups.locate`. */
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

type Located = OutputOf<Api['backups.locate']>;

/** Returns the node that can read the backup, or null if none is known. Throws if that node is offline. */
export function readerOf({ from, node, offlineNode }: Located): Located['node'] {
  if (offlineNode === undefined) return node;
  throw new Fault(ERROR_CODE.noLinkToPeer, `the backup in ${from} is on ${offlineNode}, which is offline`, {
    next: advise`Bring ${offlineNode} back online. ${inTerminal("Or attach the backup's disk to another machine, and name its folder with --from.")}`,
  });
}
