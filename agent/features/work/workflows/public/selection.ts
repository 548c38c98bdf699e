/** The nodes that a step selects. */
import type { QueryStep } from './plans/graph.ts';
import { selectNodes, selectorOf as selectorOfQuery } from './plans/select.ts';
import { siteNamed } from '#agent/features/work/tasks/public/sites.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { type Activity, listOf } from './definition.ts';

type Members = Pick<StatusView, 'nodes' | 'self'>;

export function selectionOf({ on, needs, skill, image, except, without, any_of: alternatives }: Activity): QueryStep {
  return {
    kind: 'query',
    on: listOf(on),
    needs: [
      ...listOf(needs),
      ...(skill === undefined ? [] : [`skill=${skill}`]),
      ...(image === undefined ? [] : [CONTAINERS_SKILL]),
    ],
    except,
    without,
    anyOf: alternatives?.map((one) => ({ on: listOf(one.on), needs: listOf(one.needs) })),
  };
}

/** Returns the nodes that an activity selects, as the `needs` and `on` that the API takes. */
export function selectorOf(
  status: Members,
  activity: Activity,
): { readonly needs: string; readonly on: readonly string[] } {
  return selectorOfQuery(status, selectionOf(activity));
}

/** Returns the members that an activity selects, offline nodes included. Throws if there are none. */
export function selectedBy(status: Members, activity: Activity): readonly NodeView[] {
  return selectNodes(status, selectionOf(activity));
}

/**
 * Returns the AID of the federated mesh that runs a step's command, or undefined if the step stays in this mesh. A step
 * with secrets or a grant always stays.
 */
export function siteOf(mesh: Parameters<typeof siteNamed>[0], activity: Activity): string | undefined {
  const isCommand = activity.run !== undefined && (activity.grant ?? activity.secrets) === undefined;
  return isCommand ? siteNamed(mesh, listOf(activity.on).join())?.aid : undefined;
}
