/** Chooses the node that starts a step which needs an admin. */
import type { Platform } from '#agent/platform/feature.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type Activity, isGranted, listOf } from './public/definition.ts';
import type { RunRecord } from './public/records.ts';
import { AUTO_UPDATE_PREFIX } from './public/schedule-draft.ts';

const ANSWER_MS_MAX = 3_000;

/** Returns the node's id, or else a text that states what the step waits for. */
export async function placeAdminStep(
  platform: Platform,
  run: RunRecord,
  activity: Activity,
): Promise<readonly [string] | string> {
  const { members, rpc } = platform;
  const online = members.online();
  const [named] = isGranted(activity) ? listOf(activity.on) : [];
  const target = named === undefined ? undefined : members.find(named);
  if (target !== undefined && !online.some(({ aid }) => aid === target.aid)) return `${target.name} is unreachable`;
  const origin = online.find(({ aid }) => aid === run.origin);
  for (const { aid } of preferredNodes(platform, run, origin, target)) {
    // The origin is asked too, because a node counts as online for some seconds after it has failed.
    const question = { run: run.id, activity };
    if (
      (await rpc.call(aid, 'workflows.may-start', question, { timeoutMs: ANSWER_MS_MAX }).catch(ignoreFault)) === true
    )
      return [aid];
  }
  if (origin !== undefined) return [origin.aid];
  if (activity.action !== undefined) return [members.self().aid];
  const name = members.get(run.origin)?.name;
  if (name === undefined)
    throw new Error(
      `only a node that was removed had the admin's authorization; run \`robonet workflow adopt ${run.workflow}\``,
    );
  return `${name} is unreachable, and only it has the admin's authorization`;
}

/** Returns the online nodes that should start the step if the mesh's permit covers it, best first. */
function preferredNodes(
  platform: Platform,
  { workflow, trigger }: RunRecord,
  origin: NodeView | undefined,
  target: NodeView | undefined,
): readonly NodeView[] {
  const isManual = trigger.kind === 'manual';
  if (target !== undefined) return isManual && origin !== undefined ? [] : [target];
  // Only a voter can take over the standing approval of an app's updates.
  const isOriginFit = workflow.startsWith(AUTO_UPDATE_PREFIX) ? origin?.voter === true : origin !== undefined;
  if (isOriginFit && isManual) return [];
  const rank = (node: NodeView): number => 2 * Number(isOftenAway(platform, node)) + Number(node !== origin);
  return platform.members
    .online()
    .flatMap((node) => (node.aid === origin?.aid ? (isOriginFit ? [origin] : []) : node.voter ? [node] : []))
    .toSorted((a, b) => rank(a) - rank(b) || a.aid.localeCompare(b.aid));
}
