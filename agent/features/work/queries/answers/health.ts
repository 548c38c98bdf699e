/** A node's rows in the mesh-wide list of problems. */
import { isWorthSaying } from '#agent/features/cluster/status/public/entries.ts';
import type { Row } from '#agent/features/work/queries/public/question.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Answerer, HealthSource } from './answer.ts';

/** Answers the `health` query for this node. Only agents of earlier versions send this query to each node. */
export const health: Answerer = ({ mesh, health: source }) => healthOf(mesh.ownStatus().self, source.current());

/**
 * Returns a node's problems as rows, except those that another node causes. Most notices are included only if they
 * concern the hardware. Throws for a node that has no known problem but did not report its health.
 */
export function healthOf(
  { aid, name, conditions }: NodeView,
  { checks, problems }: ReturnType<HealthSource['current']>,
): readonly Row[] {
  const rows = problems.flatMap(({ node, causes, problem: { code, severity, text } }) => {
    const condition = code.toLowerCase().replaceAll('_', '-');
    if (
      node?.aid !== aid ||
      (causes?.at(-1)?.node?.aid ?? aid) !== aid ||
      code === 'HEALTH_UNKNOWN' ||
      (!isWorthSaying({ severity, code }) && !conditions.some(({ kind }) => kind === condition))
    )
      return [];
    return [{ condition, severity, cause: text.startsWith(`${name}: `) ? text.slice(name.length + 2) : text }];
  });
  const check = checks.get(aid) ?? { failure: 'silent', detail: 'it was not asked' };
  if (rows.length > 0 || 'report' in check) return rows;
  throw new Fault(check.failure === 'silent' ? ERROR_CODE.noLinkToPeer : ERROR_CODE.invalidTask, check.detail);
}
