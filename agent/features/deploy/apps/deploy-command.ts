/** `robonet app up`, `update`, `rollback`, `stop`, `start` and `restart`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { restartContainers } from '#agent/features/deploy/services/public/replica-changes.ts';
import { composeRequest, optionsOf } from '#agent/features/deploy/services/public/compose/load.ts';
import { type CommandRequest, runDeployment } from '#agent/features/deploy/services/public/deploy.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { stoppedContainers } from '#agent/features/deploy/services/public/stopped-containers.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';
import type { WatchSession } from '#agent/features/deploy/services/public/compose/synced-files.ts';
import { findApp, findContainers } from './find-app.ts';
import { changeOnNode, restartOnNode } from './node-command.ts';
import { warnOfUnsentEdits } from './unsent-edits.ts';

export async function up(
  invocation: Invocation,
  context: VerbContext,
  watch?: { readonly confirmed: Set<string>; readonly session: WatchSession },
): Promise<number | undefined> {
  const client = clientFor(invocation);
  const requestOf = (isDryRun: boolean): Promise<CommandRequest> => {
    const build = invocation.flag('build') && (isDryRun ? 'dry-run' : true);
    const choices = {
      build,
      mayClaim: true,
      on: invocation.texts('on'),
      pull: invocation.flag('pull'),
      session: watch?.session,
    } as const;
    return composeRequest(client, optionsOf(invocation, context), context, choices);
  };
  return runDeployment(requestOf, invocation, context, {
    confirmed: watch?.confirmed,
    leavesPostponed: watch !== undefined,
  });
}

export async function change(
  kind: 'update' | 'stop' | 'start',
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  if (kind !== 'update' && invocation.text('on') !== undefined) return changeOnNode(kind, invocation, context);
  const client = clientFor(invocation);
  const { app, containers } = await findContainers(client, invocation, context);
  const exit = await runDeployment({ name: app.name, target: { kind, containers } }, invocation, context);
  if (kind === 'start') await warnOfUnsentEdits(client, app, context);
  return exit;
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
  return runDeployment({ name, target: { kind: 'rollback', version, withData } }, invocation, context);
}

export async function restart(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const client = clientFor(invocation);
  const { app, containers } = await findContainers(client, invocation, context);
  const isOnOneNode = invocation.text('on') !== undefined;
  const exit = await (isOnOneNode
    ? restartOnNode(invocation, context)
    : restartApp(app, containers, invocation, context));
  await warnOfUnsentEdits(client, app, context);
  return exit;
}

async function restartApp(
  app: ServiceView,
  named: readonly string[] | undefined,
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  const { name } = app;
  if (named === undefined) return runDeployment({ name, target: { kind: 'restart' } }, invocation, context);
  // As under Docker Compose, restarting a stopped container starts it.
  const stopped = stoppedContainers(app.spec).filter((each) => named.includes(each));
  const containers = named.filter((each) => !stopped.includes(each));
  if (stopped.length > 0) {
    const exit = await runDeployment({ name, target: { kind: 'start', containers: stopped } }, invocation, context);
    if (exit !== EXIT.ok || containers.length === 0) return exit;
  }
  const input = { name, containers, isDetached: invocation.flag('detach') };
  return runChange(restartContainers, input, invocation, context, { document: 'app-status' });
}
