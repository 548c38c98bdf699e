/** `robonet app up`, `update`, `rollback` and `restart`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { confirm } from '#agent/lib/approvals/run-operation.ts';
import { pullImages } from '#agent/lib/images/pull-progress.ts';
import { contract, type ServiceSpec } from '#agent/features/deploy/services/contract.ts';
import { awaitRollout, reportRollout, viewOf } from '#agent/lib/services/rollout-progress.ts';
import { RETRY_LINE, rolledBack } from '#agent/lib/services/versions.ts';
import { reportVolumes } from '#agent/lib/services/volume-options.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { type Deployment, planApp, planChange } from './deployment.ts';
import { errors } from '#agent/lib/compose/errors.ts';
import { checkContainer, findApp } from './find-app.ts';
import { deployable, optionsOf, readApp } from '#agent/lib/compose/load.ts';

export async function up(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const read = deployable(readApp(optionsOf(invocation, context)), context);
  const on = invocation.texts('on');
  const app = on.length === 0 ? read : { ...read, spec: { ...read.spec, on } };
  const client = clientFor(invocation);
  return carryOut(
    client,
    await planApp(client, app, { reason: invocation.text('reason'), pull: invocation.flag('pull') }, context),
    invocation,
    context,
  );
}

export async function update(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const client = clientFor(invocation);
  const app = await findApp(client, invocation.argument(0), context);
  const unpinned = Object.fromEntries(
    Object.entries(app.spec.containers ?? {}).map(([name, container]) => [name, { ...container, pin: undefined }]),
  );
  const pushed = (await client.call('images.list', {}, { signal: context.signal })).filter(
    ({ isPushed, tags }) => isPushed && tags.length > 0,
  );
  for (const { image, pin } of Object.values(app.spec.containers ?? {}))
    if (pushed.some(({ digest }) => digest === pin?.digest))
      context.output.note(
        printable(
          `${image} was pushed, so no registry is asked. Push a newer one, or run \`robonet image pull ${image}\`.`,
        ),
      );
  const specOf = async (dryRun: boolean): Promise<ServiceSpec> => ({
    ...app.spec,
    containers: await pullImages(client, unpinned, context, { refresh: true, dryRun }),
  });
  const deployment = await planChange(client, app, specOf, invocation.text('reason'), context);
  // A retry would stop the healthy version at every scheduled update.
  if (deployment.changes.includes(RETRY_LINE))
    throw new Fault(
      contract.errors['RN-SERVICE-003'],
      printable(`${app.name} has no newer images, and is stalled: ${app.stalled ?? 'this version failed'}`),
      {
        effect: 'Nothing was changed.',
        changedNothing: true,
        next: `Read \`robonet app logs ${app.name}\`. Then run \`robonet app up\` to correct or retry it, or \`robonet app rollback ${app.name}\`.`,
      },
    );
  return carryOut(client, deployment, invocation, context);
}

export async function rollBack(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const client = clientFor(invocation);
  const app = await findApp(client, invocation.argument(0), context);
  const { previous, spec, name } = app;
  if (previous === null)
    throw new Fault(errors['RN-APP-002'], `${name} has no earlier healthy version`, {
      next: 'Correct the Compose file, and run `robonet app up`.',
    });
  const wanted = rolledBack(spec, previous);
  const deployment = await planChange(client, app, () => wanted, invocation.text('reason'), context);
  return carryOut(client, deployment, invocation, context, true);
}

export async function restart(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const client = clientFor(invocation);
  const app = await findApp(client, invocation.argument(0), context);
  const container = invocation.argument(1);
  checkContainer(app, container);
  if (container === undefined) {
    const deployment = await planChange(
      client,
      app,
      () => ({ ...app.spec, generation: app.revision }),
      invocation.text('reason'),
      context,
    );
    return carryOut(client, deployment, invocation, context);
  }
  const dryRun = invocation.flag('dryRun');
  await client.call(
    'services.restart-container',
    { name: app.name, container, dryRun },
    { signal: context.signal, timeoutMs: 0 },
  );
  if (dryRun) return sayWould(context, `restart the container ${container} of ${app.name}`);
  // A stalled app runs an earlier version, whose rollout cannot be awaited.
  const isAwaited = !invocation.flag('detach') && app.stalled == null;
  context.output.document(
    'app-status',
    await (isAwaited ? awaitRollout(client, app.name, app.version, context) : viewOf(client, app.name, context)),
  );
  context.output.line(`Restarted ${container} of ${app.name}.`);
  return undefined;
}

async function carryOut(
  client: AgentClient,
  deployment: Deployment,
  invocation: Invocation,
  context: VerbContext,
  isRollback = false,
): Promise<number | undefined> {
  const { output, signal } = context;
  const { name, changes, privileges } = deployment;
  output.line(...changes);
  if (invocation.flag('dryRun')) {
    const what =
      changes.length === 0 && privileges === null
        ? `leave ${name} unchanged`
        : `deploy ${name}${privileges === null ? '' : ` after approval of ${privileges}`}`;
    output.line(printable(`would ${what}`));
    output.document('dry-run', { would: [what, ...changes] });
    return undefined;
  }
  if (changes.length === 0) output.line(`${name} is up to date.`);
  if (privileges !== null) {
    output.note(printable(`About to run ${name} with ${privileges}.`));
    if (!invocation.flag('yes')) await confirm(signal);
  }
  const version = await deployment.submit();
  const isDetached = invocation.flag('detach');
  const view = await (
    isDetached ? viewOf(client, name, context) : awaitRollout(client, name, version, context, isRollback)
  ).catch((error: unknown) => {
    if (!isFault(error) || error.code !== 'RN-SERVICE-003') throw error;
    const next = `Read \`robonet app logs ${name}\`. Then correct the file and run \`robonet app up\`, or run \`robonet app rollback ${name}\` or \`robonet app down ${name}\`.`;
    throw new Fault(contract.errors['RN-SERVICE-003'], error.message, { next });
  });
  output.document('app-status', view);
  if (view.spec.volumes !== undefined) await reportVolumes(client, name, context);
  return reportRollout(view, version, context, isDetached && changes.length > 0);
}
