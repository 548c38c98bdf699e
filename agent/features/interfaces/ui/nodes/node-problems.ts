/** A node's problems, and the apps that wait for it. */
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import type { ListedProblem } from '#agent/features/cluster/status/public/verdict.ts';
import { namesSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Notice } from '#agent/platform/contract/panel.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isOnline } from '../panels/chosen-nodes.ts';
import { problemNotices } from '../panels/problems.ts';
import type { Fleet } from './fleet.ts';

/** Returns one notice for each cause that concerns the node, with the same words and buttons as on the start page. */
export function nodeNotices(api: ApiCaller, { status: { problems } }: Fleet, { name }: NodeView): readonly Notice[] {
  const rootOf = (problem: ListedProblem): ListedProblem => problems[problem.cause ?? -1] ?? problem;
  const roots = new Set(problems.filter(({ nodes }) => nodes.includes(name)).map(rootOf));
  const own = problems.filter((problem) => roots.has(rootOf(problem)));
  // `cause` is a position in the list.
  const listed = own.map((each) => (each.cause === undefined ? each : { ...each, cause: own.indexOf(rootOf(each)) }));
  return problemNotices(api, { problems: listed }).map((notice) =>
    notice.link?.panel === 'nodes' && notice.link.item === name ? { ...notice, link: undefined } : notice,
  );
}

/** Returns the apps that run nowhere while this node is offline, and that it ran, has the data of, or alone may run. */
export async function appsWaitingFor(api: ApiCaller, fleet: Fleet, node: NodeView): Promise<readonly ServiceView[]> {
  if (isOnline(node)) return [];
  const isUp = (aid: string): boolean => fleet.nodes.some((each) => each.aid === aid && isOnline(each));
  const down = (fleet.apps ?? []).filter(
    ({ spec, replicas }) => spec.replicas > 0 && spec.mode !== 'global' && !replicas.some(({ aid }) => isUp(aid)),
  );
  const hasVolumes = down.some(({ spec }) => spec.volumes !== undefined);
  const volumes = (hasVolumes ? await api.call('volumes.list', {}).catch(ignoreFault) : undefined) ?? [];
  return down.filter(
    ({ name, spec, replicas }) =>
      replicas.some(({ aid }) => aid === node.aid) ||
      spec.on.some((allowed) => allowed === node.aid || allowed === node.name) ||
      volumes.some(({ service, holder }) => holder === node.name && namesSet(name, service)),
  );
}
