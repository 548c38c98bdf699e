/** Plans and requests an action: selects the targets, previews it on each, and orders them. */
import { select } from '#agent/platform/peers/selection.ts';
import { eligibility } from '#agent/platform/workloads/eligibility.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { operationOf } from '#mesh/approvals/catalogue.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { wordsText } from '#mesh/approvals/order-text.ts';
import { WHOLE_MESH } from '#mesh/approvals/rollout.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { ActRequest, ActAnswer, ActTarget } from './public/request.ts';
import { type Actions, LOOK_VERB, lookMessage } from './actions.ts';
import { ACTION_LIMITS as LIMITS } from './public/limits.ts';
import { wordsFault } from './public/orderable.ts';
import { powerRefusal } from './public/power-refusal.ts';
import { type Action, type ActionName, actionOf, ACTIONS } from './public/registry.ts';
import { compareTargets } from './public/rollouts.ts';

type Mesh = Pick<MeshNode, 'status' | 'request' | 'act' | 'policy'>;

export async function order(
  mesh: Mesh,
  actions: Actions,
  { action: typed, words, needs, on, reason, dryRun, unattended }: ActRequest,
  refuseHeldReboot: (targets: readonly ActTarget[]) => Promise<void>,
): Promise<ActAnswer> {
  const action = actionOf(typed) ?? unknownAction(typed);
  const fault = wordsFault(action, words);
  if (fault !== undefined) throw new Fault(ERROR_CODE.invalidTask, fault);
  const status = mesh.status();
  const policy = mesh.policy();
  const looks = await Promise.all(
    select(status, { needs, on }).map(async (node) => ({
      node,
      ...(await lookAt(node, mesh, actions, action, words)),
    })),
  );
  const able = looks.filter(({ can }) => can);
  const left = looks.filter(({ can }) => !can).map(({ node, text }) => ({ name: node.name, why: text }));
  // Every named node must be able to run the action. With a selector, nodes that cannot run it are skipped.
  if (left.length > 0 && (on.length > 0 || able.length === 0))
    throw new Fault(ERROR_CODE.commandUnsupportedByNode, left.map(({ name, why }) => `${name}: ${why}`).join('; '));
  if (able.length > APPROVAL_LIMITS.targetsMax)
    throw new Fault(
      ERROR_CODE.commandUnsupportedByNode,
      `${String(able.length)} nodes are selected; the limit for one request is ${String(APPROVAL_LIMITS.targetsMax)}`,
      {
        next: inTerminal('Select fewer nodes at a time, for example by label: --needs room=attic.'),
      },
    );
  // The command `reboot` may wait for a voter to return, because its node comes back by itself.
  const isAttendedShutdown = action.name === 'shutdown' && unattended !== true;
  const refusal = isAttendedShutdown
    ? powerRefusal(
        'shutdown',
        status,
        able.map(({ node }) => node),
      )
    : undefined;
  if (refusal !== undefined) throw new Fault(ERROR_CODE.quorumWouldBeLost, refusal.cause, { next: refusal.next });
  const targets = able.toSorted((a, b) => compareTargets(action.name, a.node, b.node));
  const { needed = null, person = false } = policy.commands.find(({ name }) => name === action.operation) ?? {};
  const { what = action.summary, risk = 'none' } = operationOf(action.operation) ?? {};
  const online = status.nodes.filter(({ voter, self, liveness }) => voter && (self || liveness === 'up'));
  const wholeMesh =
    action.name === 'shutdown' &&
    (status.mesh?.version ?? 1) >= 2 &&
    online.length > 1 &&
    online.every(({ aid }) => able.some(({ node }) => node.aid === aid));
  const plan = {
    ...(wholeMesh && { wholeMesh }),
    action: action.name,
    what: words.length === 0 ? what : `${what} (${wordsText(action.operation, words)})`,
    risk,
    targets: targets.map(({ node: { aid, name, voter }, text }) => ({ aid, name, voter, text })),
    left,
    needed,
    voters: policy.voters,
    person: person || policy.voters === 1,
  };
  if (dryRun) return { ...plan, request: null };
  // Nobody is there to repeat an unattended request, so that one waits at the node's step.
  if (action.name === 'reboot' && unattended !== true) await refuseHeldReboot(plan.targets);
  const { request } = await mesh.act(
    action.operation,
    wholeMesh ? [WHOLE_MESH] : words,
    targets.map(({ node }) => node.aid),
    reason,
    unattended,
  );
  return { ...plan, request };
}

async function lookAt(
  node: NodeView,
  mesh: Mesh,
  actions: Actions,
  { name }: Action,
  words: readonly string[],
): Promise<{ readonly can: boolean; readonly text: string }> {
  if (node.self) return actions.look(name, words);
  const [obstacle] = eligibility(node, { kind: 'action', on: [], needs: '' }).obstacles;
  if (obstacle !== undefined) return { can: false, text: obstacle };
  try {
    return lookMessage.answer(
      await mesh.request(node.aid, LOOK_VERB, lookMessage.question(name, words), LIMITS.lookMsMax),
    );
  } catch (error) {
    if (!isFault(error)) throw error;
    // A node that does not trust the requesting node yet refuses the preview, but still runs an approved action.
    return { can: true, text: `could not be checked (${error.message})` };
  }
}

function unknownAction(typed: string): Action & { readonly name: ActionName } {
  const names = ACTIONS.map(({ name }) => name);
  const near = nearest(typed, names);
  throw new Fault(
    ERROR_CODE.invalidTask,
    `unknown action '${typed}'${near === undefined ? `; the actions are ${names.join(', ')}` : ` (did you mean ${near}?)`}`,
  );
}
