/** `robonet task grants`, and the grant of a single `robonet run`. */
import { randomBytes } from 'node:crypto';
import { clientFor } from '#agent/cli/connection.ts';
import { grantOf, variablesOf } from '#agent/cli/workload-options.ts';
import { describeGrant } from '#agent/platform/sandbox/grant.ts';
import type { NeededCommand } from '#agent/features/cluster/changes/public/high-risk-command.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { idsOf, namesOf, onlineNodes } from './online-nodes.ts';
import { commandLine, identifyRun } from './public/run-identity.ts';
import type { PlacementView } from './placement.ts';
import type { Party, TaskOrder } from './public/task.ts';

export interface RunGrant extends NeededCommand<'tasks.grant-run'> {
  /** The token that is sent with the task's order to claim the grant. */
  readonly grantToken: string;
}

export async function grantOfRun(
  invocation: Invocation,
  order: Omit<TaskOrder, 'id' | 'attempt'> & { readonly needs: string },
  on: readonly string[],
): Promise<RunGrant> {
  if (invocation.flag('repeatable'))
    throw new Fault(ERROR_CODE.invalidTask, 'a grant covers one run, so it cannot be --repeatable', {
      next: 'Grant it to a skill with `robonet task grant`.',
    });
  const nodes = await onlineNodes(clientFor(invocation), order.needs, on);
  const grantToken = randomBytes(16).toString('hex');
  const privileges = { grant: grantOf(invocation) ?? {}, secrets: variablesOf(invocation, 'secret') };
  const { mesh } = await clientFor(invocation).call('status', {});
  const input = { ...privileges, ...identifyRun({ ...order, grantToken }, mesh?.version ?? 1) };
  const step = `run \`${commandLine(order.command, order.environment)}\` on ${namesOf(nodes)} with ${describeGrant(input.grant, input.secrets)}`;
  return { name: 'tasks.grant-run', input, nodes: idsOf(nodes), step, grantToken };
}

/**
 * Returns the AID of the best candidate that can read every secret named with `--secret`. If none can, returns the best
 * candidate, whose error then names the secret that it lacks.
 */
export async function chooseNode(
  invocation: Invocation,
  context: VerbContext,
  { candidates, fitting }: PlacementView,
  needs: string,
): Promise<string> {
  const wanted = Object.values(variablesOf(invocation, 'secret'));
  const secrets =
    wanted.length === 0 ? [] : await clientFor(invocation).call('secrets.list', {}, { signal: context.signal });
  const canRead = ({ name }: Party): boolean =>
    secrets.every((secret) => !wanted.includes(secret.name) || secret.nodes.includes(name));
  let chosen: Party | undefined = candidates.find(canRead);
  // In a large mesh, the candidates are only the best of the nodes that fit.
  if (chosen === undefined && fitting > candidates.length)
    chosen = (await onlineNodes(clientFor(invocation), needs, [])).find(canRead);
  return (chosen ?? candidates[0])?.aid ?? '';
}

export async function listGrants(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const { grants, unreached } = await clientFor(invocation).call('tasks.grants', { on: [] }, { signal });
  output.document('task-grants', { grants, unreached });
  const rows = grants.map(({ skill, node, grant, secrets }) =>
    [skill, node, describeGrant(grant, secrets)].map((cell) => printable(cell)),
  );
  if (rows.length === 0) output.note('No skill has a grant.');
  else output.table(['SKILL', 'NODE', 'GRANT'], rows);
  if (unreached.length === 0) return EXIT.ok;
  output.complain(printable(`No response from ${unreached.join(', ')}; grants there are unknown and unchanged.`));
  return EXIT.tryAgain;
}
