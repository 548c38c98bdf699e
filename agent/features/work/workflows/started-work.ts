/** Waits for the work that an API method has only started, so that a `call` step ends as that work does. */
import { followOperation, resultOf } from '#agent/features/cluster/operations/public/client.ts';
import type { DeploymentView } from '#agent/features/deploy/services/public/deployment.ts';
import { followDeployment } from '#agent/features/deploy/services/public/follow-deployment.ts';
import type { TaskView } from '#agent/features/work/tasks/public/task.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { SECOND } from '#core/time/time.ts';
import type { AttemptRequest } from './contract.ts';
import { finishTask } from './run-task.ts';

interface Step {
  /** With the rights of the step. */
  readonly platform: Platform;
  readonly request: AttemptRequest;
  /** Aborted when the step is stopped. That cancels a task; other work continues. */
  readonly stop: AbortSignal;
  /** Also aborted when the agent stops. */
  readonly signal: AbortSignal;
}

/** Resolves with the reason why the work has failed, or with undefined. It may also throw that reason. */
type Waiter<Output> = (output: Output, step: Step) => Promise<string | undefined> | string | undefined;

const WAITERS: { readonly [Method in keyof Api]?: Waiter<OutputOf<Api[Method]>> } = {
  run: ({ task }, step) => awaitTasks(task === null ? [] : [task], [], step),
  'run-all': ({ tasks, refused }, step) =>
    awaitTasks(
      tasks,
      refused.map(({ name, why }) => `${name}: ${why}`),
      step,
    ),
  'federation-run': ({ id }, step) => awaitFederatedJob(id, step),
  'services.deploy': (deployment, step) => awaitDeployment(deployment, step),
  'operations.start': (operation, step) => awaitOperation(operation, step),
  'operations.resume': (operation, step) => awaitOperation(operation, step),
  'network.change': ({ operation }, step) => (operation === null ? undefined : awaitOperation({ id: operation }, step)),
  'time.set': ({ operation }, step) => (operation === null ? undefined : awaitOperation({ id: operation }, step)),
  'backups.run': ({ operation }, step) => operation && awaitOperation(operation, step),
  'workflows.run': ({ id }, step) => awaitRun(id, step),
  'workflows.retry': ({ id }, step) => awaitRun(id, step),
  'changes.apply': ({ state, message, skipped }) => (state === 'done' ? undefined : [message, ...skipped].join('; ')),
};

/** Waits for what the step's method has started, given its output. Resolves with the reason if that has failed. */
export async function failureOfStartedWork(output: unknown, step: Step): Promise<string | undefined> {
  const { call = '', with: input } = step.request.activity;
  const isDryRun = (input as { readonly dryRun?: unknown } | null | undefined)?.dryRun === true;
  if (isDryRun && call !== 'services.deploy') return undefined;
  const waiter = WAITERS[call as keyof Api] as Waiter<unknown> | undefined;
  return waiter?.(output, step);
}

async function awaitTasks(
  tasks: readonly TaskView[],
  refusals: readonly string[],
  { platform, request, stop }: Step,
): Promise<string | undefined> {
  // The step's output is the method's answer, so the output of the commands is not stored.
  const unstored = { ...request, isOutputUsed: false };
  const failures = await Promise.all(
    tasks.map(async ({ id, node }) => {
      const { error } = await finishTask(platform, id, unstored, stop);
      if (error === undefined) return [];
      return tasks.length > 1 && node !== null ? `${node.name}: ${error}` : error;
    }),
  );
  return [...failures.flat(), ...refusals].join('; ') || undefined;
}

async function awaitFederatedJob(request: string, { platform, signal }: Step): Promise<string | undefined> {
  let job = await platform.api.call('federation-result', { request });
  while (job.state === 'waiting') {
    await systemClock.sleep(SECOND, { signal });
    job = await platform.api.call('federation-result', { request });
  }
  if (job.state !== 'done') return `${job.to.name} did not run the job: ${job.why ?? job.state}`;
  if (job.command === null || job.command.exitCode === 0) return undefined;
  return `exit code ${String(job.command.exitCode)} in ${job.to.name}`;
}

async function awaitDeployment(started: DeploymentView, { platform, signal }: Step): Promise<string | undefined> {
  const work = { output: { note: () => undefined }, signal };
  const { deployment } = await followDeployment(platform.api, started, work, { until: 'postponed' });
  return deployment.error?.message;
}

async function awaitOperation(
  operation: { readonly id: string; readonly node?: string },
  { platform, signal }: Step,
): Promise<undefined> {
  const ended = await followOperation(platform.api, operation, {
    signal,
    onEvent: () => undefined,
    onState: () => undefined,
    onRequest: () => Promise.resolve(),
  });
  resultOf(ended);
}

async function awaitRun(run: string, { platform, signal }: Step): Promise<undefined> {
  await Array.fromAsync(platform.api.stream('workflows.watch', { run, endOnly: true, mustSucceed: true }, { signal }));
  signal.throwIfAborted();
}
