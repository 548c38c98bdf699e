/** Checks the whole file and shows the difference, then applies the settings, the services, the apps and the removals, in this order. */
import { dirname, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/approvals/approval.ts';
import { confirm } from '#agent/features/approvals/run-operation.ts';
import { planApp } from '#agent/features/apps/deployment.ts';
import { deployable, readApp } from '#agent/features/apps/load.ts';
import { invalid, loadCatalog } from '#agent/features/config/catalog.ts';
import { previewChange, resultLines, submitChange } from '#agent/features/config/submit-change.ts';
import type { Applied, ServiceSpec } from '#agent/features/services/contract.ts';
import { pullImages } from '#agent/features/images/pull-progress.ts';
import { readEnvFiles } from '#agent/features/services/env-file.ts';
import { SERVICE_LIMITS } from '#agent/features/services/limits.ts';
import { awaitRollout, reportRollout, viewOf } from '#agent/features/services/rollout-progress.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { formatProblems } from '#core/node/user-files/problem.ts';
import { printable } from '#core/terminal/table.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { errors } from '#agent/features/config/errors.ts';
import { type MeshFile, readMeshFile } from './mesh-file.ts';

const FILE_BYTES_MAX = 256 * 1024;
/** New labels and skills reach the other members by gossip, after the configuration has changed. */
const GOSSIP_MS_MAX = 15 * SECOND;
const GOSSIP_POLL_MS = 300;

interface ServiceRequest {
  readonly name: string;
  readonly spec: ServiceSpec;
  readonly ifRevision: number;
  readonly reason: string | undefined;
}

export async function apply(invocation: Invocation, context: VerbContext, features: readonly Feature[]): Promise<number | undefined> {
  const { output, signal } = context;
  const path = invocation.argument(0) ?? '';
  const file = await load(path, features);
  const apps = [...file.apps].map(([name, { file: files, profiles, env_file: envFiles }]) =>
    deployable(readApp({ workingDirectory: resolve(dirname(path)), files, environment: context.env, name, profiles, envFiles }), context),
  );
  const client = clientFor(invocation);
  const prune = invocation.flag('prune');
  const settings = await previewChange(invocation, context, { edits: file.edits, prune });
  const changesSettings = settings.version !== undefined;
  const running = await client.call('services.list', {}, { signal });
  const removed = prune ? running.filter(({ name }) => !file.services.has(name) && !file.apps.has(name)) : [];
  const removals = removed.map(({ name }) => name);
  const deployments = [];
  const unchanged: string[] = [];
  for (const [name, { spec, envFiles }] of file.services) {
    const containers = spec.containers && (await pullImages(client, spec.containers, context, { dryRun: invocation.flag('dryRun') }));
    const wanted = { ...spec, containers, env: { ...readEnvFiles(envFiles.map((each) => resolve(dirname(path), each))), ...spec.env } };
    const current = running.find((service) => service.name === name);
    const request = { name, spec: { ...wanted, generation: current?.spec.generation }, ifRevision: current?.revision ?? 0, reason: invocation.text('reason') };
    // The settings may add the labels that the service needs, and a removal may free its port.
    const displaced = removed.filter((other) => spec.port !== undefined && other.spec.port === spec.port).map((other) => other.name);
    const skipPlacement = changesSettings || displaced.length > 0;
    const { change, diff } = await client.call('services.apply', { ...request, dryRun: true, skipPlacement }, { signal });
    if (change === 'unchanged') unchanged.push(name);
    else deployments.push({ request, change, diff, displaced });
  }
  const appDeployments = [];
  for (const app of apps) {
    const deployment = await planApp(client, app, { reason: invocation.text('reason') }, context);
    if (deployment.changes.length === 0 && deployment.privileges === null) unchanged.push(app.name);
    else appDeployments.push(deployment);
  }
  const changes = [
    ...settings.lines,
    ...deployments.flatMap(({ request, diff }) => diff.map((line) => printable(`service ${request.name}: ${line}`))),
    ...appDeployments.flatMap(({ name, changes: lines, privileges }) =>
      [...lines, ...(privileges === null ? [] : [printable(`approve ${privileges}`)])].map((line) => `app ${name}: ${line}`),
    ),
    ...removals.map((name) => `service ${name}: stop and remove`),
  ];
  if (invocation.flag('dryRun')) return sayWould(context, ...(changes.length === 0 ? ['change nothing'] : changes.map((line) => `apply ${line}`)));
  output.line(...(changes.length === 0 ? ['The mesh matches the file.'] : changes));
  if (changes.length > 0 && !invocation.flag('yes')) await confirm(signal);

  if (changesSettings) output.line(...resultLines(await submitChange(invocation, context, { edits: file.edits, prune, ifVersion: settings.version })));
  let exit: number = EXIT.ok;
  const pending = new Set(removals);
  const remove = async (name: string): Promise<void> => {
    if (!pending.delete(name)) return;
    const { unconfirmed } = await client.call('services.stop', { name }, { signal, timeoutMs: SERVICE_LIMITS.stopTimeoutMsMax + MINUTE });
    output.line(printable(`Removed ${name}.${unconfirmed.length === 0 ? '' : ` It stops on ${unconfirmed.join(', ')} after a reconnection.`}`));
  };
  for (const { request, displaced } of deployments) {
    for (const name of displaced) await remove(name);
    const { request: approval, version } = await deploy(client, request, changesSettings ? GOSSIP_MS_MAX : 0, signal);
    await approved(client, { request: approval, value: null }, context);
    exit = Math.max(exit, reportRollout(await awaitRollout(client, request.name, version, context), version, context));
  }
  for (const { name, submit } of appDeployments) {
    const version = await submit();
    exit = Math.max(exit, reportRollout(await awaitRollout(client, name, version, context), version, context));
  }
  for (const name of unchanged) {
    const view = await viewOf(client, name, context);
    if (view.state === 'degraded') exit = Math.max(exit, reportRollout(view, view.version, context));
  }
  for (const name of removals) await remove(name);
  output.document('apply', {
    changes,
    configVersion: settings.version ?? null,
    services: [
      ...deployments.map(({ request, change }) => ({ name: request.name, change })),
      ...appDeployments.map(({ name }) => ({ name, change: running.some((each) => each.name === name) ? 'updated' : 'created' })),
      ...removals.map((name) => ({ name, change: 'removed' })),
    ],
  });
  return exit;
}

async function load(path: string, features: readonly Feature[]): Promise<MeshFile> {
  const source = readTextFile(path, FILE_BYTES_MAX);
  if (source.kind === 'problem') throw invalid(`cannot read ${path}: ${source.why}`, 'Check the path.');
  const file = readMeshFile(source.text, await loadCatalog(features));
  if ('problems' in file) throw new Fault(errors['RN-CONFIG-001'], formatProblems(path, file.problems), { next: 'Correct the file and apply it again.' });
  const twice = [...file.apps.keys()].find((name) => file.services.has(name));
  if (twice !== undefined) throw invalid(`${twice} is both a service and an app in ${path}`, 'Rename one of them.');
  if (file.edits.length + file.services.size + file.apps.size === 0)
    throw invalid(`${path} has no settings or services`, 'See `robonet apply --help` for its sections.');
  return file;
}

async function deploy(client: AgentClient, request: ServiceRequest, patienceMs: number, signal: AbortSignal): Promise<Applied> {
  for (const deadline = performance.now() + patienceMs; ; await sleep(GOSSIP_POLL_MS, undefined, { signal })) {
    try {
      return await client.call('services.apply', request, { signal });
    } catch (error) {
      if (!isFault(error) || error.code !== 'RN-TASK-001') throw error;
      if (performance.now() >= deadline)
        throw new Fault('RN-TASK-001', error.message, { effect: `The changes before service ${request.name} were applied; it and the later ones were not.` });
    }
  }
}
