/** Collects the members' records of a network partition. */
import { isFault } from '#core/errors/fault.ts';
import { type HealReport, healReport, type Witness } from '#mesh/node/log/heal-report.ts';
import { decodeSplitAccount, SPLIT_METHOD, type SplitAccount } from '#mesh/node/log/split-account.ts';
import { DRIVER_LIMITS as LIMITS } from './limits.ts';
import type { MeshNode } from './mesh-node.ts';

/**
 * Requests every member's record of a network partition in parallel, and combines them. The report names the members
 * that do not answer.
 */
export async function collectHealReport(
  node: Pick<MeshNode, 'status' | 'request'>,
  account: SplitAccount,
): Promise<HealReport> {
  const { self, nodes } = node.status();
  const nameOf = (aid: string): string => nodes.find((view) => view.aid === aid)?.name ?? aid;
  const asked = [...account.together, ...account.apart].filter((aid) => aid !== self.aid);
  const others = await Promise.all(
    asked.map(async (aid): Promise<Witness> => ({ aid, name: nameOf(aid), account: await ask(node, aid) })),
  );
  return healReport({ aid: self.aid, name: self.name, account }, others);
}

async function ask(node: Pick<MeshNode, 'request'>, aid: string): Promise<SplitAccount | null> {
  try {
    return decodeSplitAccount(await node.request(aid, SPLIT_METHOD, new Uint8Array(0), LIMITS.accountMsMax)) ?? null;
  } catch (error) {
    if (isFault(error)) return null; // away, or of an older version
    throw error;
  }
}
