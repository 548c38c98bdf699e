/** `robonet app up`, `update`, `rollback`, `stop`, `start` and `restart`. */
import { clientFor } from '#agent/cli/connection.ts';
import { type LocalPlan, runChange, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { restartContainers } from '#agent/features/deploy/services/public/changes.ts';
import { composeRequest, optionsOf } from '#agent/features/deploy/services/public/compose/load.ts';
import {
  type CommandRequest,
  deployAndReport,
  previewDeployment,
  runDeployment,
} from '#agent/features/deploy/services/public/deploy.ts';
import { viewOf } from '#agent/features/deploy/services/public/follow-deployment.ts';
import { awaitReplicas } from '#agent/features/deploy/services/public/rollout-progress.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';
import { checkContainer, findApp } from './find-app.ts';
import { changeOnNode, restartOnNode } from './node-command.ts';

export async function up(
  invocation: Invocation,
  context: VerbContext,
  confirmed?: Set<string>,
): Promise<number | undefined> {
  const client = clientFor(invocation);
  const requestWith = async (build: boolean | 'dry-run'): Promise<CommandRequest> => {
    const choices = { build, on: invocation.texts('on'), pull: invocation.flag('pull') };
    return { ...(await composeRequest(client, optionsOf(invocation, context), context, choices)), confirmed };
  };
  const builds = invocation.flag('build');
  const plan = async (): Promise<LocalPlan> =>
    previewDeployment(client, await requestWith(builds && 'dry-run'), invocation, context);
  const run = async (): Promise<number> => deployAndReport(client, await requestWith(builds), invocation, context);
  return runLocalChange({ plan, run }, invocation, context);
}

export async function change(
  kind: 'update' | 'stop' | 'start',
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  if (kind !== 'update' && invocation.text('on') !== undefined) return changeOnNode(kind, invocation, context);
  const client = clientFor(invocation);
  const { name } = await findApp(client, invocation.argument(0), context);
  return runDeployment(client, { name, target: { kind } }, invocation, context);
}

export async function rollBack(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const client = clientFor(invocation);
  const { name, previous } = await findApp(client, invocation.argument(0), context);
  const version = invocation.argument(1);
  const withData = invocation.flag('withData');
  if (previous === null && version === undefined && !withData)
    throw new Fault(errors.appNotFound, `${name} has no earlier healthy version`, {
      next: 'Correct the Compose file, and run `robonet app up`.',
    });
  return runDeployment(client, { name, target: { kind: 'rollback', version, withData } }, invocation, context);
}

export async function restart(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  if (invocation.text('on') !== undefined) return restartOnNode(invocation, context);
  const client = clientFor(invocation);
  const app = await findApp(client, invocation.argument(0), context);
  const container = invocation.argument(1);
  checkContainer(app, container);
  if (container === undefined)
    return runDeployment(client, { name: app.name, target: { kind: 'restart' } }, invocation, context);
  const read = invocation.flag('detach') ? viewOf : awaitReplicas;
  const run: typeof restartContainers.run = async (resolved, runner) => {
    const { message } = await restartContainers.run(resolved, runner);
    return { message, result: await read(client, app.name, context) };
  };
  const input = { name: app.name, containers: [container] };
  return runChange({ ...restartContainers, run }, input, invocation, context, { document: 'app-status' });
}
