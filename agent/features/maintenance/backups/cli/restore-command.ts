/** `backup restore`: has a node plan the restore, asks once, and follows it. Only what no node can read is restored from here. */
import { existsSync } from 'node:fs';
import { join, posix, resolve } from 'node:path';
import { clientFor } from '#agent/cli/connection.ts';
import { sessionSource } from '#agent/cli/session.ts';
import { approved, signIfAdmin } from '#agent/features/cluster/approvals/public/approval.ts';
import { confirm } from '#agent/features/cluster/approvals/public/prompt.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { signerOf } from '#agent/features/cluster/operations/public/command.ts';
import { type RecoveryFile, recoveryLines } from '#agent/features/storage/objects/public/recovery-file.ts';
import { patient, rethrowLocal } from '#agent/features/storage/objects/public/transfer.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault, isFaultAmong } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { collect, type Collected, type Follower, runRestore, summaryOf } from '../public/follow-restore.ts';
import { accessOf, keysOf, withBackup } from './target-options.ts';
import { keepInherited } from './key-command.ts';
import { apply, type FileSelection, pin, prepare, verify } from '../restore/restoration.ts';
import {
  describeRestore,
  type RestoreOperation,
  type RestoreRequest,
  restoreRequest,
  type RestoreSummary,
  subjectOf,
} from '../public/restore.ts';
import { showPlan, showResult } from './restore-output.ts';
import { addressOf } from '../storage/address.ts';
import { errors } from '../storage/errors.ts';
import { credentialsOf } from '../target/target.ts';
import { serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';

interface Command {
  readonly request: RestoreRequest;
  readonly isDryRun: boolean;
  readonly invocation: Invocation;
  readonly context: VerbContext;
}

function filesOf(invocation: Invocation): FileSelection | undefined {
  const files = { name: invocation.argument(0) ?? '', onlyMissing: invocation.flag('missing') };
  return files.name !== '' || files.onlyMissing ? files : undefined;
}

export async function restoreBackup(
  features: () => Promise<readonly Feature[]>,
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  const isDryRun = invocation.flag('dryRun');
  // Without --from, the first call is `backups.locate`, which needs a higher role.
  const isLocated = invocation.text('from') === undefined;
  if (isDryRun && !isLocated) await clientFor(invocation).checkRole('objects.restore', context.signal);
  const app = invocation.text('app') ?? invocation.text('volume')?.split('/')[0];
  if (app !== undefined && invocation.argument(0) !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--files excludes the name of an app, and --volume');
  if (invocation.text('as') !== undefined && invocation.text('app') === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--as needs the name of an app');
  const from =
    invocation.text('from') ??
    (await clientFor(invocation).call('backups.locate', { app: app && serviceOfSet(app) }, patient(context))).from;
  const options = (
    ['app', 'secret', 'as', 'volume', 'on', 'asOf', 'generation', 'bandwidth', 'acceptRisk', 'trial'] as const
  ).map((name) => [name, invocation.value(name)]);
  const request = validate(restoreRequest, {
    ...Object.fromEntries(options),
    from,
    replace: true,
  });
  const command = { request, isDryRun, invocation, context };
  const inMesh = filesOf(invocation) === undefined ? await restoreInMesh(command) : undefined;
  const code = inMesh ?? (await restoreHere(command, await features()).catch(rethrowLocal));
  if (invocation.text('keyFile') !== undefined && app === undefined && !isDryRun)
    await keepInherited(clientFor(invocation), await keysOf(invocation, context), context);
  return code;
}

async function confirmPlan(
  summary: RestoreSummary,
  mayAsk: boolean,
  { request, isDryRun, invocation, context }: Command,
): Promise<void> {
  const asks = mayAsk && !isDryRun;
  showPlan(summary, asks, context);
  const replacesFiles = subjectOf(request) === undefined && filesOf(invocation) === undefined;
  if (asks && replacesFiles) context.output.note('Stored files return to the backup. Their present versions are kept.');
  if (asks && (summary.steps.length > 0 || replacesFiles) && !invocation.flag('yes')) await confirm(context.signal);
}

/** Returns the node that can read the backup, with the path and the credentials that it needs. */
async function findRunner(
  { request, invocation, context }: Command,
  keys: RecoveryFile,
): Promise<
  { node: { aid: string; name: string } | null; from: string; targets?: RecoveryFile['targets'] } | undefined
> {
  const client = clientFor(invocation);
  const { from, on } = request;
  const address = addressOf(from);
  const isHere = address === undefined && existsSync(join(from, 'generations'));
  if (address === undefined && !isHere)
    return from.startsWith('/')
      ? client.call('backups.locate', { from: posix.resolve(from), on }, patient(context))
      : undefined;
  const { self } = await client.call('status', {});
  if (address === undefined) {
    // A node's worker has private temporary folders, so it cannot read this computer's /tmp.
    const isOnNode = (await client.remote()) === undefined && !/^(?:\/var)?\/tmp\//.test(resolve(from));
    return isOnNode ? { node: self, from: resolve(from) } : undefined;
  }
  const isScheduled = (await client.call('backups.find', { path: address.text }))?.schedule != null;
  if (isScheduled && invocation.text('credentials') === undefined)
    return client.call('backups.locate', { from: address.text });
  const credentials = await credentialsOf(address, keys, accessOf(invocation, context));
  return credentials && { node: self, from: address.text, targets: { [address.text]: JSON.stringify(credentials) } };
}

/** Has a node run the restore, and returns the exit code. Undefined if no node can run it. */
async function restoreInMesh(command: Command): Promise<number | undefined> {
  const { isDryRun: verifies, invocation, context } = command;
  const client = clientFor(invocation);
  const keys = await keysOf(invocation, context);
  const giveUp = (error: unknown): undefined => {
    const isFinal = isFaultAmong(error, [
      ERROR_CODE.invalidCommandLine,
      ERROR_CODE.interrupted,
      ERROR_CODE.storedFileNotFound,
      ERROR_CODE.volumeChangeRefused,
    ]);
    if (isFinal || !isFault(error)) throw error;
    context.output.note(printable(`no node can run this restore (${error.message}); trying from this computer`));
  };
  const runner = await findRunner(command, keys).catch(giveUp);
  if (runner?.node == null) return undefined;
  const node = runner.node.aid;
  const request = { ...command.request, from: runner.from };
  const operations = await client.call('backups.restores', {}).catch(giveUp);
  if (operations === undefined) return undefined;
  const same = operations.find(
    (each) => each.failure === null && each.node === node && JSON.stringify(each.request) === JSON.stringify(request),
  );
  if (same !== undefined && !verifies) return resumeOne(same, command);

  context.output.note(printable(`reading ${request.from} on ${runner.node.name}`));
  const follower = followerFor(node, command);
  const plan = async (secretsKeys: readonly string[], readsAll: boolean): Promise<Collected | undefined> => {
    const key = recoveryLines({ ...keys, secretsKeys, targets: runner.targets ?? {} }).join('\n');
    const input = { node, request, key, verifies: readsAll, session: await follower.session() };
    return collect(client.stream('backups.plan-restore', input, patient(context)), follower.show).catch(giveUp);
  };
  // The secrets key leaves this computer only if secrets are restored, or if the mesh adopts the key as its own.
  const inherits =
    subjectOf(request) === undefined &&
    invocation.text('keyFile') !== undefined &&
    (await client.call('backups.recovery-key', {})).key === null;
  let found = await plan(inherits ? keys.secretsKeys : [], false);
  const needsKey = !inherits && found?.plan?.summary.needsKey === true;
  if (found?.end === null && (needsKey || verifies))
    found = await plan(inherits || needsKey ? keys.secretsKeys : [], verifies);
  if (found === undefined) return undefined;
  if (found.end !== null || found.plan === undefined)
    return giveUp(found.end ?? new Fault(errors.restoreUnfinished, 'its process ended without a result'));
  const { id, summary: planned } = found.plan;
  // The admin signs the request of this command, whatever the node has responded.
  const summary = { ...planned, order: planned.order && { ...planned.order, node, plan: id, request } };
  await confirmPlan(summary, true, command);
  return showResult(
    verifies ? found.report : await runRestore(client, { node, id }, summary, follower),
    summary,
    verifies,
    context,
  );
}

function followerFor(node: string, { invocation, context }: Command): Follower {
  const { output, env, signal } = context;
  const client = clientFor(invocation);
  const sessions = sessionSource(env);
  const nodeOf = (): Promise<string> => Promise.resolve(node);
  return {
    signal,
    signer: () => signerOf(client, context),
    session: () => sessions(nodeOf),
    sign: (request, origin) => signIfAdmin({ ...client, originOf: () => origin }, request, context),
    show: (kind, text) => {
      if (kind !== 'progress') output.progress('');
      output[kind](printable(text));
    },
  };
}

/** Runs `backup restore --resume`, which follows a running restore or continues a stopped restore. */
export async function resume(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const app = invocation.text('app');
  const operations = await clientFor(invocation).call('backups.restores', {});
  const operation =
    operations.find(({ request }) => subjectOf(request) === app) ?? (app === undefined ? operations[0] : undefined);
  if (operation === undefined)
    throw new Fault(errors.backupNotFound, 'no such restore is running or has stopped', {
      next: 'If one has ended and left something out, `robonet status` names that. Then repeat its whole command.',
    });
  const { request } = operation;
  const run = (): Promise<number> => resumeOne(operation, { request, isDryRun: false, invocation, context });
  const steps = [`resume ${describeRestore(request)}`];
  return runLocalChange({ method: 'objects.restore', plan: { steps }, run }, invocation, context);
}

async function resumeOne({ node, id, failure }: RestoreOperation, command: Command): Promise<number> {
  const { invocation, context } = command;
  const client = clientFor(invocation);
  const summary = await summaryOf(client, { node, id });
  // A running restore was already confirmed, but this computer signs no new operator without a confirmation.
  await confirmPlan(summary, failure !== null || summary.operators.length > 0, command);
  return showResult(
    await runRestore(client, { node, id }, summary, followerFor(node, command)),
    summary,
    false,
    context,
  );
}

function restoreHere(command: Command, features: readonly Feature[]): Promise<number> {
  const { request, isDryRun, invocation, context } = command;
  const client = clientFor(invocation);
  const approve = (id: string | null): Promise<undefined> =>
    approved(client, { request: id, value: undefined }, context);
  return withBackup(request.from, invocation, context, async (backup) => {
    const job = await prepare({
      client,
      request,
      files: filesOf(invocation),
      isDryRun,
      context,
      backup,
      features,
      approve,
    });
    const { summary } = await pin(job);
    await confirmPlan(summary, true, command);
    if (isDryRun) return showResult(await verify(job), summary, true, context);
    return showResult(await apply(job), summary, false, context);
  });
}
