/** `robonet worker start`. */
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { clientFor } from '#agent/cli/connection.ts';
import { grantOf, variablesOf } from '#agent/cli/workload-options.ts';
import {
  approveHighRiskCommand,
  type NeededCommand,
  planHighRiskCommand,
} from '#agent/features/cluster/changes/public/high-risk-command.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { describeGrant } from '#agent/platform/sandbox/grant.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { SHOWN_CHARACTERS } from '#mesh/approvals/order-text.ts';
import { checkTemplate } from './arguments.ts';
import { CALL_MS_MAX as timeoutMs, deploymentOf } from './command-input.ts';
import type { Deployment } from './contract.ts';
import { errors } from './errors.ts';
import { commandExecutor } from './executors.ts';
import { LineExecutor } from './line-executor.ts';
import { jsonLines } from './lines.ts';
import { workerIdentity } from './messages.ts';
import { launchLocally } from './processes.ts';
import { digestOf } from './records.ts';
import { Worker, type WorkerNotice } from './worker.ts';

export function startWorker(invocation: Invocation, context: VerbContext): Promise<number> {
  const isOnNodes = invocation.flag('all') || invocation.texts('on').length > 0 || invocation.texts('needs').length > 0;
  return isOnNodes ? deploy(invocation, context) : workHere(invocation, context);
}

async function deploy(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const [pool = '', ...command] = invocation.arguments;
  const plain = await deploymentOf(invocation, command, invocation.number('concurrency'));
  const granted = asksForGrant(invocation) ? await withGrant(invocation, context, pool, plain) : undefined;
  const workers = granted?.workers ?? plain;
  const plan = async () => {
    const { nodes } = await client.call('pools.place', workers, { signal, timeoutMs });
    const steps = [`run a worker of pool ${pool} on ${nodes.join(', ')}`];
    return granted === undefined ? { steps } : planHighRiskCommand(granted.operation, invocation, context, steps);
  };
  const run = async (): Promise<undefined> => {
    if (granted !== undefined) await approveHighRiskCommand(granted.operation, invocation, context);
    const { nodes } = await client.call('pools.deploy', { pool, workers }, { signal, timeoutMs });
    output.document('workers-started', { pool, nodes });
    output.line(printable(`starting a worker of pool ${pool} on ${nodes.join(', ')}`));
    output.note(`add jobs with \`robonet pool submit ${pool}\`; \`robonet worker stop ${pool}\` removes the workers`);
  };
  return runLocalChange({ method: 'pools.deploy', plan, run }, invocation, context);
}

function asksForGrant(invocation: Invocation): boolean {
  return grantOf(invocation) !== undefined || invocation.texts('secret').length > 0;
}

/**
 * Returns the deployment with a grant token, and the operation that approves the grant. The approval names the nodes,
 * so the deployment is limited to those that match now.
 */
async function withGrant(
  invocation: Invocation,
  context: VerbContext,
  pool: string,
  plain: Deployment,
): Promise<{ readonly workers: Deployment; readonly operation: NeededCommand<'pools.grant'> }> {
  const { nodes } = await clientFor(invocation).call('pools.place', plain, { signal: context.signal, timeoutMs });
  const workers = { ...plain, on: nodes, grantToken: randomBytes(16).toString('hex') };
  const command = plain.command.join(' ').slice(0, SHOWN_CHARACTERS.command);
  const input = {
    pool,
    command,
    digest: digestOf(pool, workers),
    grant: grantOf(invocation) ?? {},
    secrets: variablesOf(invocation, 'secret'),
  };
  const step = `run \`${command}\` for every job of pool ${pool} on ${nodes.join(', ')} with ${describeGrant(input.grant, input.secrets)}`;
  return { workers, operation: { name: 'pools.grant', input, nodes, step } };
}

async function workHere(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const [pool = '', ...command] = invocation.arguments;
  const env = { ...context.env, ...variablesOf(invocation, 'env') };
  const isLongLived = invocation.flag('jsonLines');
  if (invocation.texts('file').length > 0)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      '--file needs --all, --on or --needs; a worker on this computer reads its files directly',
    );
  if (asksForGrant(invocation))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'grants and --secret need --all, --on or --needs; a worker on this computer has your own rights',
    );
  if (!isLongLived) checkTemplate(command);
  requireProgram(command[0] ?? '', env);
  const host =
    (await client.remote()) === undefined
      ? ''
      : `${hostname()
          .replace(/\..*|[^\w-]/g, '')
          .slice(0, 40)}.`;
  const identity = validate(workerIdentity, {
    pool,
    label: invocation.text('name') ?? host + String(process.pid),
    concurrency: invocation.number('concurrency') ?? 1,
  });
  // Fails early without an agent or a mesh. Later failures only make the worker reconnect.
  await client.call('pools.status', {}, { signal, timeoutMs });
  const run = async (): Promise<undefined> => {
    const failed = new AbortController();
    const launch = launchLocally(env, (chunk) => output.passOn('stderr', chunk));
    const executor = isLongLived
      ? new LineExecutor(launch, command, {
          stray: (line) =>
            output.note(printable(`ignored a line that is not the reply to a job: ${line.slice(0, 200)}`)),
          failedAtStart: (reason) =>
            failed.abort(
              new Fault(errors.poolRequestRefused, `the program ${reason}`, {
                next: 'With --json-lines it must keep reading standard input.',
              }),
            ),
        })
      : commandExecutor(launch, command);
    const worker = new Worker({
      ...identity,
      executor,
      connect: (hello, upload, stopped) =>
        client.stream('pools.work', hello, { body: encode(upload), signal: stopped }),
      notify: (notice) => {
        const text = describe(notice, pool);
        output.document('worker-event', { kind: notice.kind, text });
        output.note(printable(text));
      },
    });
    if (signal.aborted) worker.drain();
    signal.addEventListener('abort', () => worker.drain());
    await worker.run(failed.signal);
    failed.signal.throwIfAborted();
  };
  const plan = { steps: [`run ${command.join(' ')} on this computer for the jobs of pool ${pool}`] };
  return runLocalChange({ method: 'pools.work', plan, run }, invocation, context);
}

function requireProgram(program: string, env: NodeJS.ProcessEnv): void {
  if (
    spawnSync('/bin/sh', ['-c', 'case $0 in */*) [ -f "$0" ] && [ -x "$0" ];; *) command -v "$0";; esac', program], {
      env,
      stdio: 'ignore',
    }).status !== 0
  )
    throw new Fault(errors.poolRequestRefused, `'${program}' is not a program on this computer`, {
      next: 'Check its path and that it is executable. Give each argument as a separate word.',
    });
}

async function* encode(messages: AsyncIterable<unknown>): AsyncGenerator<Uint8Array> {
  for await (const message of messages) yield jsonLines([message]);
}

function describe(notice: WorkerNotice, pool: string): string {
  switch (notice.kind) {
    case 'connected':
      return `working for pool ${pool} as ${notice.name}`;
    case 'disconnected':
      return 'lost the connection to the pool; running jobs continue, and the worker reconnects';
    case 'draining':
      return 'draining: finishing the running jobs; Ctrl-C twice abandons them';
    case 'revoked':
      return `the result of job ${notice.job} is rejected: its lease expired, or it was cancelled`;
    case 'failed':
      return `job ${notice.job} failed: ${notice.reason}`;
  }
}
