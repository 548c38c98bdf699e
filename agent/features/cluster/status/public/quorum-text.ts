/** The quorum in one phrase. */
import { printable } from '#core/terminal/table.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { quorumMargin } from './quorum-margin.ts';

/** How many voters there are and how many more may be lost now: "5 voters, can lose 2 more"; empty outside a mesh. */
export function quorumWords(status: StatusView): string {
  const { mesh } = status;
  const margin = quorumMargin(status);
  if (mesh === null || margin === null) return '';
  const { voters, quorum } = mesh;
  if (margin < 0) return `read-only: ${quorum + margin} of ${voters} voters are reachable, need ${quorum}`;
  const suspected = status.nodes.filter(({ voter, self, liveness }) => voter && !self && liveness === 'suspect').length;
  if (suspected > margin) return `${quorum + margin - suspected} of ${voters} voters respond, need ${quorum}`;
  const only = status.nodes.find((node) => node.voter)?.name ?? 'none';
  if (voters === 1) return `1 voter (${printable(only)}). The mesh is read-only while it is offline.`;
  if (margin === suspected) return `${voters} voters, and one more failure stops all changes`;
  return `${voters} voters, can lose ${margin - suspected} more`;
}
