/** What a node holds, for the commands that take it out of the mesh. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

export async function holdingsOn(
  client: ApiCaller,
  { aid }: Pick<NodeView, 'aid'>,
  signal?: AbortSignal,
): Promise<readonly Holding[]> {
  return (await client.call('members.holdings', { node: aid }, signal && { signal })).holdings;
}

export function holdingLine({ text, folder, next }: Holding): string {
  return printable(
    `  ${text}${folder === undefined || text.includes(folder) ? '' : ` (${folder})`}${next === undefined ? '' : `. Next: ${next}`}`,
  );
}

/** Returns a dry run's step, such as "leave the data of … behind", for each folder with data that stays on the node. */
export function wouldLeave(holdings: readonly Holding[], node: string): readonly string[] {
  return holdings.flatMap(({ kind, name, folder }) => {
    const what = { snapshot: 'the unreplicated changes of', volume: 'the volumes of' }[kind] ?? `the data of ${kind}`;
    return folder === undefined
      ? []
      : [`leave ${what} ${name} behind${folder === name ? '' : ` in ${folder}`} on ${node}`];
  });
}
