/** Explains why the voters cannot approve a request. Pure. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';

type Status = Pick<StatusView, 'mesh' | 'nodes'>;

const isOffline = ({ self, liveness }: NodeView): boolean => !self && liveness !== 'up';
const isQuarantined = ({ access }: NodeView): boolean => access?.suspended === 'quarantine';

/**
 * Explains a missing quorum, as in `1 of 3 voters can approve, and 2 must: laptop is offline, shed is quarantined`.
 * Returns undefined if enough voters can approve.
 */
export function missingQuorum(
  { mesh, nodes }: Status,
  needed: number,
  isAbsent = (node: NodeView) => isOffline(node) || isQuarantined(node),
): string | undefined {
  const absent = nodes.filter((node) => node.voter && isAbsent(node));
  if (mesh === null || absent.length === 0 || mesh.voters - absent.length >= needed) return undefined;
  const causes = absent.map((node) => `${node.name} is ${isQuarantined(node) ? 'quarantined' : 'offline'}`);
  return printable(
    `${mesh.voters - absent.length} of ${mesh.voters} voters can approve, and ${needed} must: ${causes.join(', ')}`,
  );
}

export function quorumAdvice({ nodes }: Status): string {
  const quarantined = nodes.find((node) => node.voter && isQuarantined(node));
  return `Bring a voter online${quarantined === undefined ? '' : printable(`, or run \`robonet sentinel release ${quarantined.name} --local\` on each other node`)}.`;
}

/**
 * Throws if too few voters are online. Call it before a command whose first steps would otherwise wait for the
 * key-value store.
 */
export function requireQuorum(status: Status, next = quorumAdvice(status)): void {
  const missing = missingQuorum(status, status.mesh?.quorum ?? 0, isOffline);
  if (missing !== undefined) throw new Fault(ERROR_CODE.noQuorum, `the mesh has no quorum: ${missing}`, { next });
}
