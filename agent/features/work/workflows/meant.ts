/**
 * Binds a schedule to the machines that it names, because a name can pass to another machine. A schedule runs only on
 * the machines that had its names when it was added, or on their approved replacements. Pure.
 */
import { findMember, membersOf } from '#agent/platform/peers/selection.ts';
import { successorOf } from '#agent/platform/peers/successor.ts';
import { type Graph, stepOf } from './public/plans/graph.ts';
import type { StatusView } from '#mesh/node/state/views.ts';

type Surroundings = Pick<StatusView, 'mesh' | 'nodes' | 'self' | 'closed'>;

/** The mesh's id and the identities of the named nodes, as they were when a schedule was added. */
export interface Meant {
  readonly mesh: string | null;
  readonly nodes: readonly { readonly name: string; readonly aid: string }[];
}

/**
 * Resolves the node names in a schedule's steps to their current identities. Throws if no node has one of the names.
 */
export function meantBy(steps: Graph, status: Surroundings): Meant {
  const act = stepOf(steps, 'act');
  const from = act?.action === 'copy-folder' ? act.words.slice(1) : [];
  const { on = [], except = [], anyOf = [] } = stepOf(steps, 'query') ?? {};
  const names = [
    ...on,
    ...except,
    ...[...anyOf, ...(stepOf(steps, 'filter')?.anyOf ?? [])].flatMap((one) => one.on),
    ...from,
  ];
  return {
    mesh: status.mesh?.id ?? null,
    nodes: names.map((name) => ({ name, aid: findMember(membersOf(status), name).aid })),
  };
}

/**
 * Returns why a schedule's names no longer refer to the mesh and machines that it was added for, or undefined if they
 * still do.
 */
export function whyTargetsChanged({ mesh, nodes }: Meant, status: Surroundings): string | undefined {
  if (mesh !== null && status.mesh?.id !== mesh)
    return 'this schedule was added in another mesh; add it again, or remove it';
  const other = nodes.find(({ name, aid }) => findMember(membersOf(status), name).aid !== successorOf(aid, status));
  return other === undefined
    ? undefined
    : `another machine is now called ${other.name}; to use that one, remove the schedule and add it again`;
}
