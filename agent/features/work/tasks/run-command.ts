/** `robonet run`, `task` and `tasks`. */
import { userInfo } from 'node:os';
import type { AgentClient } from '#agent/api/client.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ShownPlan } from '#agent/features/cluster/changes/public/wording.ts';
import type { ImagePin } from '#agent/platform/workloads/container-spec.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { RunAnswer, RunRequest } from './tasks.ts';
import type { RunGrant } from './grant-command.ts';
import type { PlacementView } from './placement.ts';
import { isInterrupted, isOver, type TaskView } from './public/task.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import type { Share } from './public/waves.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { cancelNow, exitOf } from './public/collect.ts';
import { replay, waitWords } from './replay.ts';
import { filesAt, given, interpreterOf, isNullDevice, type LocalFile, sendInput } from './public/task-input.ts';
import { refuseInput } from './unread-input.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { assert } from '#core/errors/assert.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration, formatRelative } from '#core/terminal/duration.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { PRIORITIES } from '#mesh/queue/job.ts';
import { grantOf, variablesOf } from '#agent/cli/workload-options.ts';
import type { ResultFiles } from './public/result-files.ts';

const START_MS_MAX = 30 * SECOND;

/** A run whose options are checked. Nothing has been requested or started yet. */
interface PreparedRun {
  readonly grant: RunGrant | undefined;
  /** Describes the run as a phrase that can follow "would". */
  describe(): Promise<string>;
  start(): Promise<number>;
}

/**
 * Runs `robonet run`. The code for images and grants loads only when it is needed, so that a plain run starts quickly.
 */
export function runCommand(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  const plan = async (): Promise<ShownPlan> => {
    const prepared = await prepareRun(invocation, context, (image) =>
      client.call(
        'images.resolve',
        { image, refresh: false, replace: false },
        { signal: context.signal, timeoutMs: 0 },
      ),
    );
    if (prepared.grant === undefined) return { steps: [await prepared.describe()] };
    const { planHighRiskCommand } = await import('#agent/features/cluster/changes/public/high-risk-command.ts');
    return planHighRiskCommand(prepared.grant, invocation, context);
  };
  const run = async (): Promise<number> => {
    const prepared = await prepareRun(invocation, context, async (image) => {
      const { pullImage } = await import('#agent/features/deploy/images/public/pull-progress.ts');
      return pullImage(client, image, context);
    });
    if (prepared.grant !== undefined) {
      const { approveHighRiskCommand } = await import('#agent/features/cluster/changes/public/high-risk-command.ts');
      await approveHighRiskCommand(prepared.grant, invocation, context);
    }
    return prepared.start();
  };
  return runLocalChange({ method: 'run', plan, run }, invocation, context);
}

async function prepareRun(
  invocation: Invocation,
  context: VerbContext,
  pinOf: (image: string) => Promise<ImagePin>,
): Promise<PreparedRun> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const repeatable = invocation.flag('repeatable');
  const size = invocation.value('nodes') as Share | undefined; // made by parseShare
  const spread = invocation.text('spread') ?? null;
  if (spread !== null && size === undefined) throw new Fault(ERROR_CODE.invalidTask, '--spread needs --nodes');
  const isMany = invocation.flag('all') || size !== undefined;
  const expectsInput = invocation.flag('input') && !invocation.flag('detach');
  const unreadInput = repeatable && expectsInput ? await refuseInput(process.stdin, output) : undefined;
  // Input from a terminal is not forwarded to many nodes, because all their commands would wait for typing.
  const reads = expectsInput && !repeatable && !(isMany && process.stdin.isTTY) && !isNullDevice(process.stdin);
  const script = invocation.text('script');
  const skill = invocation.text('skill');
  if (script === undefined && skill === undefined && invocation.arguments.length === 0)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'no command given: use `robonet run -- COMMAND` or --script FILE');
  const files = await filesAt([...invocation.texts('file'), ...(script === undefined ? [] : [script])]);
  const { needs: imageNeeds = [], ...inImage } = await imageFields(invocation.text('image'), pinOf);
  const order = {
    ...inImage,
    command: [...(script === undefined ? [] : interpreterOf(script)), ...invocation.arguments],
    ...(skill === undefined ? {} : { command: [skill, ...invocation.arguments], isSkill: true }),
    environment: variablesOf(invocation, 'env'),
    timeoutMs: timeoutOf(invocation),
    memoryBytes: invocation.number('memory') ?? null,
    input: reads || files.length > 0,
    ...given(files),
    ...(invocation.texts('output').length === 0 ? {} : { outputs: invocation.texts('output') }),
    ...(invocation.texts('fromStore').length === 0
      ? {}
      : { fromStore: invocation.texts('fromStore').map((name) => ({ name })) }),
    ...(invocation.text('toStore') === undefined ? {} : { toStore: invocation.text('toStore')?.replace(/\/?$/, '/') }),
    needs: [...invocation.texts('needs'), ...imageNeeds, ...(skill === undefined ? [] : [`skill=${skill}`])].join(','),
  };
  const on = invocation.texts('on');
  const prefers = invocation.texts('prefer').join(',');
  const granting =
    grantOf(invocation) === undefined && invocation.texts('secret').length === 0
      ? undefined
      : await import('./grant-command.ts');
  if (granting !== undefined && on.length > 0) await refuseOtherMeshes(client, on, signal);
  if (isMany) {
    const wish = { command: order.command, needs: order.needs, prefers, spread };
    const set =
      size === undefined
        ? null
        : await client.call('place-set', { ...wish, size }, { signal, timeoutMs: START_MS_MAX });
    if (set !== null && invocation.flag('why'))
      output.note(...whyLines(set, output.notePalette.dim, set.candidates.length));
    const { rolloutPolicyOf, runEverywhere, stepEverywhere } = await import('./public/run-all.ts');
    const options = {
      files,
      stdin: reads ? process.stdin : undefined,
      live: invocation.flag('follow'),
      outputFolder: invocation.text('outputDir'),
      rollout: rolloutPolicyOf(invocation),
    };
    const nodes = set?.candidates.map(({ aid }) => aid) ?? on;
    const grant = await granting?.grantOfRun(invocation, order, nodes);
    const request = { ...order, ...(grant && { grantToken: grant.grantToken }), on: nodes, among: null };
    return {
      grant,
      describe: () => stepEverywhere(client, request, options.rollout, signal),
      start: () => runEverywhere(client, request, context, options),
    };
  }
  const [careful] = Object.entries({
    '--canary': 'canary',
    '--batch': 'batch',
    '--max-failed': 'maxFailed',
  } as const).filter(([, name]) => invocation.value(name) !== undefined);
  if (careful !== undefined) throw new Fault(ERROR_CODE.invalidTask, `${careful[0]} needs --all`);
  if (on.length > 1)
    throw new Fault(
      ERROR_CODE.invalidTask,
      `${String(on.length)} nodes are named; add --all to run it on each of them`,
    );
  let request: RunRequest = {
    ...order,
    prefers,
    on: on[0] ?? null,
    owner: process.env['SUDO_USER'] ?? userInfo().username,
    priority: PRIORITIES.find((priority) => priority === invocation.text('priority')) ?? 'normal',
    repeatable,
    dryRun: false,
  };
  let grant: RunGrant | undefined;
  if (granting !== undefined) {
    const { placement } = await client.call('run', { ...request, dryRun: true }, { signal, timeoutMs: START_MS_MAX });
    const node = await granting.chooseNode(invocation, context, placement, order.needs);
    grant = await granting.grantOfRun(invocation, order, [node]);
    request = { ...request, on: node, grantToken: grant.grantToken };
  }
  return {
    grant,
    async describe() {
      const { placement } = await submitAndExplain({ ...request, dryRun: true }, invocation, context);
      return `run ${request.command.join(' ')} on ${placement.candidates[0]?.name ?? '-'}: ${placement.deciding}`;
    },
    async start() {
      const code = await runOnOne(request, { files, stdin: reads ? process.stdin : null }, invocation, context);
      await unreadInput?.checkAgain();
      return code;
    },
  };
}

async function submitAndExplain(
  request: RunRequest,
  invocation: Invocation,
  { output, signal }: VerbContext,
): Promise<RunAnswer> {
  const answer = await submit(clientFor(invocation), request, invocation.flag('federated') ? 'any' : 'offload', signal);
  if (invocation.flag('why')) output.note(...whyLines(answer.placement, output.notePalette.dim));
  return answer;
}

async function runOnOne(
  request: RunRequest,
  { files, stdin }: { readonly files: readonly LocalFile[]; readonly stdin: NodeJS.ReadStream | null },
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { output } = context;
  const client = clientFor(invocation);
  const answer = await submitAndExplain(request, invocation, context);
  const { task } = answer;
  assert(task !== null, 'only a dry run starts no task');
  const sending = request.input
    ? sendInput(client, task.id, files, stdin, (text) => output.complain(text))
    : Promise.resolve();
  if (invocation.flag('detach')) {
    await sending;
    output.document('task', { ...task, placement: answer.placement });
    output.line(task.id);
    if (task.position !== null) output.note(output.notePalette.dim(waitWords(task)));
    return EXIT.ok;
  }
  return watched(client, answer, task, context, invocation);
}

/** Submits a task in this mesh and, if no node here meets its needs, again with `federated`. */
async function submit(
  client: AgentClient,
  request: RunRequest,
  federated: RunRequest['federated'],
  signal: AbortSignal,
): Promise<RunAnswer> {
  const options = { signal, timeoutMs: START_MS_MAX };
  try {
    return await client.call('run', request, options);
  } catch (error) {
    if (!isFault(error, ERROR_CODE.noNodeMeetsRequirements) || request.on !== null) throw error;
    return client.call('run', { ...request, federated }, options);
  }
}

async function refuseOtherMeshes(client: AgentClient, on: readonly string[], signal: AbortSignal): Promise<void> {
  const { nodes, federated = [] } = await client.call('status', {}, { signal });
  const site = federated.find(({ name }) => on.includes(name) && !nodes.some((node) => node.name === name));
  if (site !== undefined)
    throw new Fault(
      ERROR_CODE.invalidTask,
      `${site.name} is another mesh, and secrets and grants do not leave this one`,
    );
}

async function imageFields(
  image: string | undefined,
  pinOf: (image: string) => Promise<ImagePin>,
): Promise<{ image?: string; needs?: readonly string[] }> {
  if (image === undefined) return {};
  const { digest, architectures } = await pinOf(image);
  return {
    image: `${image.replace(/@.*/, '')}@${digest}`,
    needs: [CONTAINERS_SKILL, ...(architectures.length === 1 ? [`arch=${architectures.join()}`] : [])],
  };
}

async function watched(
  client: AgentClient,
  { placement }: RunAnswer,
  task: TaskView,
  context: VerbContext,
  invocation: Invocation,
): Promise<number> {
  const files =
    invocation.texts('output').length === 0 || invocation.text('toStore') !== undefined
      ? undefined
      : await resultFilesOf(task, invocation);
  try {
    return await replay(client, task, context, { live: invocation.flag('follow'), extra: { placement }, files });
  } catch (error) {
    if (!context.signal.aborted) throw isFault(error, ERROR_CODE.agentNotRunning) ? agentLost(task, error) : error;
    const ended = await cancelNow(client, task);
    if (!isOver(ended))
      context.output.note(
        `${printable(task.node.name)} has not confirmed that the command stopped; check with \`robonet task ${task.id}\``,
      );
    return exitOf(ended);
  }
}

function agentLost({ id }: TaskView, cause: Fault): Fault {
  return new Fault(ERROR_CODE.agentNotRunning, cause.message, {
    effect: 'The task was submitted, and may still be running.',
    next: `When the agent is back, run \`robonet task ${id}\`.`,
    cause,
  });
}

function timeoutOf(invocation: Invocation): number {
  const timeoutMs = invocation.number('timeout') ?? LIMITS.timeoutMsDefault;
  if (timeoutMs > LIMITS.timeoutMsMax)
    throw new Fault(ERROR_CODE.invalidRequest, '--timeout is at most 24h', {
      next: 'For longer work, use `robonet service run`.',
    });
  return timeoutMs;
}

async function resultFilesOf({ id }: TaskView, invocation: Invocation): Promise<ResultFiles> {
  const { ResultFiles } = await import('./public/result-files.ts');
  return new ResultFiles(id, invocation.texts('output'), invocation.text('outputDir') ?? '.');
}

/** Returns the output of `--why`: a table of the candidates with their scores, best first, and the deciding factor. */
export function whyLines(
  { candidates, fitting, deciding }: PlacementView,
  dim: (text: string) => string,
  chosenCount = 1,
): readonly string[] {
  const chosen = chosenCount === 1 ? `${printable(candidates[0]?.name ?? '-')} is` : `these ${String(chosenCount)} are`;
  const merits = Object.keys(candidates[0]?.merits ?? {});
  const rows = candidates.map(({ name, score, merits: points, busyPercent }) => [
    printable(name),
    String(score),
    ...merits.map((merit) => String(points[merit] ?? 0)),
    busyPercent === null ? '-' : `${String(busyPercent)} %`,
  ]);
  const headings = ['NODE', 'SCORE', ...merits.map((merit) => merit.toUpperCase()), 'BUSY'];
  return [
    ...renderTable(headings, rows, dim),
    `${String(fitting)} node${fitting === 1 ? ' matches' : 's match'}; ${chosen} chosen: ${printable(deciding)}`,
  ];
}

export async function showTask(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  const typed = invocation.argument(0) ?? '';
  const { task } = await client
    .call('task-read', { task: typed, offset: 0, waitMs: 0 }, { signal: context.signal })
    .catch((error: unknown) => {
      if (!isFault(error, ERROR_CODE.invalidRequest)) throw error;
      throw new Fault(ERROR_CODE.invalidRequest, `'${typed}' is not a task ID`, {
        cause: error,
        next: '`robonet tasks` lists the tasks.',
      });
    });
  return replay(client, task, context, {
    live: invocation.flag('follow'),
    extra: {},
    files: await resultFilesOf(task, invocation),
  });
}

export async function listTasks(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const tasks = await clientFor(invocation).call('tasks', {}, { signal });
  output.document('tasks', { tasks });
  const now = systemClock.wall();
  const rows = tasks.map(({ id, state, reason, exitCode, position, node, by, startedAt, tookMs, command }) => [
    id,
    isInterrupted({ state, reason })
      ? 'interrupted'
      : state === 'done'
        ? `exit ${String(exitCode ?? '?')}`
        : position === null
          ? state
          : `queued, position ${String(position)}`,
    position === null ? printable(node.name) : '-',
    printable(by.name),
    position === null ? formatRelative(startedAt, now) : '-',
    tookMs === null ? '-' : formatDuration(tookMs),
    printable(command.join(' ').replaceAll(/\s+/g, ' ').trim()).slice(0, 60),
  ]);
  output.table(['TASK', 'STATE', 'NODE', 'SUBMITTED ON', 'STARTED', 'TOOK', 'COMMAND'], rows);
  if (rows.length === 0) output.note('No tasks were submitted or run on this node in the last day.');
  return undefined;
}
