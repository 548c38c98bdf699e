/** Resolves a node named on the command line. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { nearest } from '#core/terminal/suggest.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';

/** The node meant by a name, identity or fingerprint. */
export function findNode(
  status: StatusView & { readonly federated?: readonly { readonly name: string }[] },
  text: string,
): NodeView {
  const wanted = text.toLowerCase();
  const found = status.nodes.filter(
    (node) => node.name.toLowerCase() === wanted || node.aid === wanted || node.fingerprint.toLowerCase() === wanted,
  );
  const [node] = found;
  if (node !== undefined && found.length === 1) return node;
  if (node !== undefined)
    throw new Fault(ERROR_CODE.unknownNode, `${String(found.length)} nodes are called '${text}'`, {
      next: `Use a fingerprint: ${found.map((other) => other.fingerprint).join(', ')}.`,
    });
  if (status.federated?.some(({ name }) => name.toLowerCase() === wanted) === true)
    throw new Fault(ERROR_CODE.unknownNode, `'${text}' is a federated mesh, which only runs tasks`, {
      next: '`robonet federation` shows its link, rights and capabilities.',
    });
  const suggestion = nearest(
    text,
    status.nodes.map((other) => other.name),
  );
  throw new Fault(
    ERROR_CODE.unknownNode,
    `no node is called '${text}'${suggestion === undefined ? '' : ` (did you mean ${suggestion}?)`}`,
  );
}
