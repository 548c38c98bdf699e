/** Takes away the remedies that cannot work now, so that the page offers no button for them. Pure. */
import * as z from 'zod';
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import type { Remedy } from '#agent/platform/health/remedy.ts';
import { mentionOf } from '#core/errors/remedy.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { isGone } from './problems.ts';

/** By method, the field of the input that names the nodes on which it runs. */
const NODE_FIELDS: ReadonlyMap<string | null, string> = new Map([
  ['act', 'on'],
  ['approvals.request', 'nodes'],
  ['backups.run', 'node'],
  ['drain', 'node'],
  ['forge.remove', 'node'],
  ['state.dismiss', 'node'],
  ['volumes.move', 'to'],
  ['volumes.recover', 'on'],
]);

/** The input of a deployment that moves an app to one node. */
const placement = z.object({ target: z.object({ kind: z.literal('place'), node: z.string() }) });

/**
 * The methods that need no quorum, or may restore it. Null stands for a command that has no method, and so no button.
 */
const WITHOUT_QUORUM: ReadonlySet<string | null> = new Set([
  null,
  'follow-log',
  'forge.remove',
  'objects.free',
  'objects.scrub',
  'sentinel.release',
  'settle',
  'state.dismiss',
  'volumes.delete-file',
  'volumes.prune',
]);

type Mesh = Pick<StatusView, 'mesh' | 'nodes'>;

/**
 * Returns the problem without the remedies that cannot work now. Its advice keeps their commands, and adds what they
 * wait for.
 */
export function withPossibleRemedies(problem: Problem, status: Mesh): Problem {
  const { remedies = [] } = problem;
  const possible = remedies.filter((remedy) => conditionOf(remedy, status) === undefined);
  const [condition] = remedies.flatMap((remedy) => conditionOf(remedy, status) ?? []);
  if (condition === undefined) return problem;
  const hasOtherStep = possible.some(({ effect }) => effect !== 'reads');
  const next = `${problem.next} ${hasOtherStep ? 'Some of that' : 'That'} works only once ${condition}.`;
  const blocked = remedies.filter((remedy) => !possible.includes(remedy)).map(mentionOf);
  return { ...problem, next, remedies: possible, inTerminal: [...(problem.inTerminal ?? []), ...blocked] };
}

/** Returns what a remedy waits for, as text that follows "once", or undefined if it can work now. */
function conditionOf({ effect, method, input, node }: Remedy, status: Mesh): string | undefined {
  if (effect === 'reads') return undefined;
  const needed = [node, input[NODE_FIELDS.get(method) ?? ''], placement.safeParse(input).data?.target.node].flat();
  const offline = status.nodes.find(
    (each) => isGone(each) && (needed.includes(each.name) || needed.includes(each.aid)),
  );
  if (offline !== undefined) return `${offline.name} is online`;
  const hasQuorum = (quorumMargin(status) ?? 0) >= 0;
  return hasQuorum || WITHOUT_QUORUM.has(method) ? undefined : 'enough voters are online';
}
