/** `robonet app pin` and `unpin`, and `stop`, `start` and `restart` with `--on`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { restartContainers, setOnNode } from '#agent/features/deploy/services/public/changes.ts';
import { errors } from '#agent/features/deploy/services/public/errors.ts';
import { viewOf } from '#agent/features/deploy/services/public/follow-deployment.ts';
import { patienceFor } from '#agent/features/deploy/services/public/patience.ts';
import type { Outcome } from '#agent/platform/changes/change.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { findMember } from '#agent/platform/peers/selection.ts';
import { checkContainer, containerNames, findApp } from './find-app.ts';

const CHANGES = {
  pin: { isPinned: true },
  unpin: { isPinned: false },
  stop: { isStopped: true },
  start: { isStopped: false },
} as const;

/**
 * The options for running these changes. A step is skipped only when the node has not confirmed the change, so the exit
 * code is then "try again".
 */
const OPTIONS = {
  document: 'app-status',
  exitCode: (outcome: Outcome | undefined) => (outcome?.skipped?.length ? EXIT.tryAgain : undefined),
};

export async function changeOnNode(
  kind: keyof typeof CHANGES,
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  const client = clientFor(invocation);
  const { name, spec } = await findApp(client, invocation.argument(0), context);
  const node = await namedNode(client, invocation, context);
  if (kind === 'start' && spec.replicas === 0)
    throw new Fault(ERROR_CODE.invalidCommandLine, `${name} is stopped on all nodes`, {
      next: `Run \`robonet app start ${name}\`.`,
    });
  const waits = (kind === 'stop' || kind === 'start') && !invocation.flag('detach');
  const run: typeof setOnNode.run = async (resolved, runner) => {
    const { message } = await setOnNode.run(resolved, runner);
    if (!waits) return { message, result: await viewOf(client, name, context) };
    const isConfirmed = await (kind === 'stop' ? awaitStop : awaitStart)(client, name, node, context);
    const result = await viewOf(client, name, context);
    if (!isConfirmed)
      return {
        message: '',
        skipped: [`${node.name} has not confirmed it. It ${kind}s ${name} when it is back.`],
        result,
      };
    const state = kind === 'stop' ? `is stopped on ${node.name}. Its data stays` : `runs on ${node.name}`;
    return { message: `${name} ${state}.`, result };
  };
  return runChange({ ...setOnNode, run }, { name, node: node.aid, ...CHANGES[kind] }, invocation, context, OPTIONS);
}

export async function restartOnNode(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const client = clientFor(invocation);
  const app = await findApp(client, invocation.argument(0), context);
  const { name } = app;
  const only = invocation.argument(1);
  checkContainer(app, only);
  const node = await namedNode(client, invocation, context);
  const states = app.replicas.find(({ aid }) => aid === node.aid)?.containers;
  const all = states?.flatMap((each) => (each.state === 'completed' ? [] : [each.name])) ?? containerNames(app);
  const containers = only === undefined ? [...all] : [only];
  const run: typeof restartContainers.run = async (resolved, runner) => {
    await restartContainers.run(resolved, runner);
    const isConfirmed = invocation.flag('detach') || (await awaitStart(client, name, node, context));
    return {
      message: `Restarted ${containers.join(', ')} of ${name} on ${node.name}.`,
      skipped: isConfirmed ? [] : [`${node.name} no longer responds.`],
      result: await viewOf(client, name, context),
    };
  };
  return runChange({ ...restartContainers, run }, { name, containers, node: node.aid }, invocation, context, OPTIONS);
}

async function namedNode(client: AgentClient, invocation: Invocation, { signal }: VerbContext): Promise<NodeView> {
  const reference = invocation.text('on');
  if (reference === undefined) throw new Fault(ERROR_CODE.invalidCommandLine, 'name a node with --on');
  return findMember((await client.call('status', {}, { signal })).nodes, reference);
}

async function awaitStop(client: AgentClient, name: string, node: NodeView, { signal }: VerbContext): Promise<boolean> {
  const { unconfirmed } = await client.call(
    'services.await-stop',
    { name, nodes: [node.aid] },
    { signal, timeoutMs: 0 },
  );
  return unconfirmed.length === 0;
}

/**
 * Waits until the app is healthy on the node, and returns true. Returns false if the node is unreachable, and throws if
 * the app fails or takes too long.
 */
async function awaitStart(client: AgentClient, name: string, node: NodeView, context: VerbContext): Promise<boolean> {
  const startedAt = systemClock.mono();
  while (node.liveness === 'up') {
    const view = await viewOf(client, name, context);
    const { state, detail } = view.replicas.find(({ aid }) => aid === node.aid) ?? {};
    if (state === 'healthy' || state === 'unreachable') return state === 'healthy';
    if (state === 'failing' || systemClock.mono() - startedAt > patienceFor(view)) {
      const cause = detail ?? view.unplaced ?? 'it makes no progress';
      throw new Fault(errors.serviceUnhealthy, `${name} does not run on ${node.name}: ${cause}`);
    }
    await systemClock.sleep(SECOND, { signal: context.signal });
  }
  return false;
}
