/** `robonet app pin` and `unpin`, and `stop`, `start` and `restart` with `--on`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { restartContainers, setOnNode } from '#agent/features/deploy/services/public/replica-changes.ts';
import type { Outcome } from '#agent/platform/changes/change.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { findMember } from '#agent/platform/peers/selection.ts';
import { containerNames, findContainers } from './find-app.ts';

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
  const { app, containers } = await findContainers(client, invocation, context);
  const { name, spec } = app;
  if (containers !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `on one node, only the whole of ${name} can be changed`, {
      next: `Name ${name} instead of its container${kind === 'stop' || kind === 'start' ? ', or leave out --on' : ''}.`,
    });
  const node = await namedNode(client, invocation, context);
  if (kind === 'start' && spec.replicas === 0)
    throw new Fault(ERROR_CODE.invalidCommandLine, `${name} is stopped on all nodes`, {
      next: `Run \`robonet app start ${name}\`.`,
    });
  const input = { name, node: node.aid, ...CHANGES[kind], isDetached: invocation.flag('detach') };
  return runChange(setOnNode, input, invocation, context, OPTIONS);
}

export async function restartOnNode(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const client = clientFor(invocation);
  const { app, containers: only } = await findContainers(client, invocation, context);
  const { name } = app;
  const node = await namedNode(client, invocation, context);
  const states = app.replicas.find(({ aid }) => aid === node.aid)?.containers;
  const all = states?.flatMap((each) => (each.state === 'completed' ? [] : [each.name])) ?? containerNames(app);
  const containers = only ?? [...all];
  const input = { name, containers, node: node.aid, isDetached: invocation.flag('detach') };
  return runChange(restartContainers, input, invocation, context, OPTIONS);
}

async function namedNode(client: AgentClient, invocation: Invocation, { signal }: VerbContext): Promise<NodeView> {
  const reference = invocation.text('on');
  if (reference === undefined) throw new Fault(ERROR_CODE.invalidCommandLine, 'name a node with --on');
  return findMember((await client.call('status', {}, { signal })).nodes, reference);
}
