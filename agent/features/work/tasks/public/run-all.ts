/** `robonet run --all`: runs one command on many nodes, at once or in waves, and groups equal results. */
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import type { AgentClient } from '#agent/api/client.ts';
import { withoutNewcomers } from '#agent/platform/peers/newcomers.ts';
import { select } from '#agent/platform/peers/selection.ts';
import type { RunAllAnswer, RunAllRequest } from './run-all-request.ts';
import type { Party, TaskView } from './task.ts';
import { type RolloutPolicy, mayStartNextWave, type Share, wavesOf } from './waves.ts';
import { type Missing, reportMissing, someNames } from '#agent/cli/gathered.ts';
import { collect, type Collected, cancelNow } from './collect.ts';
import { type LocalFile, sendInput } from './task-input.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation, OptionName } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type SharedInput, spoolInput, teeInput } from './shared-input.ts';
import { shareOutput } from './shared-output.ts';

const START_MS_MAX = 60 * SECOND;

interface RunAllOptions {
  readonly rollout: RolloutPolicy;
  readonly files: readonly LocalFile[];
  /** Standard input for the command. Every node gets all of it, after the files. */
  readonly stdin?: Readable | undefined;
  /** The local folder for result files, which go into a subfolder for each node. */
  readonly outputFolder?: string | undefined;
  /** Prints each result as it arrives instead of grouping them at the end. */
  readonly live: boolean;
}

interface WaveOptions extends Pick<RunAllOptions, 'files' | 'live' | 'outputFolder'> {
  readonly input: SharedInput | undefined;
}

/** The results so far. */
interface Progress {
  readonly results: readonly Collected[];
  readonly refused: RunAllAnswer['refused'];
  /** Nodes that were skipped because too many others failed. */
  readonly held: readonly Party[];
}

/** Reads the rollout options `--canary`, `--batch` and `--max-failed`. */
export function rolloutPolicyOf(invocation: Invocation): RolloutPolicy {
  const share = (name: OptionName): Share | null => (invocation.value(name) as Share | undefined) ?? null; // made by parseShare
  const rollout = { canary: share('canary'), batch: share('batch'), failedMax: share('maxFailed') };
  if (!hasWaves(rollout) && rollout.failedMax !== null)
    throw new Fault(
      ERROR_CODE.invalidTask,
      '--max-failed needs --canary or --batch; without them all nodes start at once',
    );
  return rollout;
}

/**
 * Runs a command on the selected nodes, prints the results, and returns the exit code. Waits for all nodes, up to the
 * command's timeout. Ctrl-C cancels the command everywhere.
 */
export async function runEverywhere(
  client: AgentClient,
  request: RunAllRequest,
  context: VerbContext,
  { rollout, files, stdin, live, outputFolder }: RunAllOptions,
): Promise<ExitCode> {
  const options = { files, live, outputFolder };
  if (!hasWaves(rollout))
    return report(
      await runWave(client, request, context, { ...options, input: stdin && teeInput(stdin) }),
      context,
      live,
    );
  const waves = await planWaves(client, request, rollout, context.signal);
  const progress = await runWaves(client, request, context, {
    ...options,
    waves,
    rollout,
    input: stdin && spoolInput(stdin),
  });
  return report(progress, context, live);
}

/** Describes what `runEverywhere` would do, as a phrase that can follow "would". */
export async function stepEverywhere(
  client: AgentClient,
  request: RunAllRequest,
  rollout: RolloutPolicy,
  signal: AbortSignal,
): Promise<string> {
  const waves = await planWaves(client, request, rollout, signal);
  const names = waves.map((wave) => wave.map(({ name }) => name).join(', '));
  return `run ${request.command.join(' ')} on ${names.join('; then on ')}`;
}

function hasWaves({ canary, batch }: RolloutPolicy): boolean {
  return canary !== null || batch !== null;
}

async function planWaves(
  client: AgentClient,
  request: RunAllRequest,
  rollout: RolloutPolicy,
  signal: AbortSignal,
): Promise<readonly (readonly Party[])[]> {
  const nodes = select(await client.call('status', {}, { signal }), request);
  // Offline nodes go last, because they are useless as canaries. So are newcomers.
  const established = withoutNewcomers(nodes);
  const isThere = (node: NodeView): boolean => node.self || (node.liveness === 'up' && established.includes(node));
  return wavesOf([...nodes.filter(isThere), ...nodes.filter((node) => !isThere(node))], rollout);
}

async function runWaves(
  client: AgentClient,
  request: RunAllRequest,
  context: VerbContext,
  {
    waves,
    rollout,
    ...options
  }: WaveOptions & { readonly rollout: RolloutPolicy; readonly waves: readonly (readonly Party[])[] },
): Promise<Progress> {
  const { output, signal } = context;
  let progress: Progress = { results: [], refused: [], held: [] };
  const total = waves.flat().length;
  for (const [at, wave] of waves.entries()) {
    const { results, refused } = await runWave(
      client,
      { ...request, among: wave.map(({ aid }) => aid) },
      context,
      options,
    );
    progress = { results: [...progress.results, ...results], refused: [...progress.refused, ...refused], held: [] };
    const failed =
      progress.results.filter(({ task }) => !isWell(task)).length +
      progress.refused.filter(({ isSilent }) => !isSilent).length;
    output.note(
      output.notePalette.dim(
        `batch ${String(at + 1)} of ${String(waves.length)}: ${someNames(wave.map(({ name }) => name))}; ${String(failed)} failed so far`,
      ),
    );
    // A canary that did not respond counts as failed.
    const missed =
      rollout.canary !== null && at === 0 ? wave.length - results.filter(({ task }) => isWell(task)).length : failed;
    if (signal.aborted || !mayStartNextWave(missed, at + 1, total, rollout)) {
      const held = waves.slice(at + 1).flat();
      return { ...progress, held: held.map(({ aid, name }) => ({ aid, name })) };
    }
  }
  return progress;
}

async function runWave(
  client: AgentClient,
  request: RunAllRequest,
  { output, signal }: VerbContext,
  { files, live, input, outputFolder = '.' }: WaveOptions,
): Promise<Progress> {
  const { tasks, refused } = await client.call('run-all', request, { signal, timeoutMs: START_MS_MAX });
  const outputOf = shareOutput(client, tasks, { signal, output });
  const results = tasks.map(async (task) => {
    const copy = input?.() ?? null;
    // The copy is destroyed afterwards, so that a task which has stopped reading does not block the input of the other
    // tasks.
    if (request.input)
      void sendInput(client, task.id, files, copy, (text) => output.complain(text)).then(() => copy?.destroy());
    const resultFiles =
      request.outputs === undefined || request.toStore !== undefined
        ? undefined
        : new (await import('./result-files.ts')).ResultFiles(
            task.id,
            request.outputs,
            join(outputFolder, task.node.name.replace(/[^\w-]/g, '_')),
          );
    const result = await collect(outputOf(task.id), task, resultFiles).catch(
      async (error: unknown): Promise<Collected> => {
        if (!signal.aborted) throw error;
        return { task: await cancelNow(client, task), stdout: '', stderr: '' };
      },
    );
    copy?.destroy();
    if (live) {
      output.document('task', { ...result.task, stdout: result.stdout, stderr: result.stderr });
      show([result.task.node.name], result, output);
    }
    return result;
  });
  return { results: await Promise.all(results), refused, held: [] };
}

function isWell({ state, exitCode }: TaskView): boolean {
  return state === 'done' && exitCode === 0;
}

function report({ results, refused, held }: Progress, { output }: VerbContext, areShown: boolean): ExitCode {
  const groups = new Map<string, { readonly names: string[]; readonly result: Collected }>();
  for (const result of results) {
    const key = JSON.stringify([result.task.state, result.task.exitCode, result.stdout, result.stderr]);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { names: [result.task.node.name], result });
    else group.names.push(result.task.node.name);
  }
  const missing = refused.filter(({ isSilent }) => !isSilent).map(({ aid, name, why }) => ({ aid, name, why }));
  const silent = refused.filter(({ isSilent }) => isSilent).map(({ aid, name, why }) => ({ aid, name, why }));
  output.document('task-results', {
    results: results.map(({ task, stdout, stderr }) => ({ ...task, stdout, stderr })),
    refused: missing,
    silent,
    held,
  });
  if (!areShown)
    for (const { names, result } of [...groups.values()].sort((a, b) => b.names.length - a.names.length))
      show(names, result, output);
  const bad = results.filter(({ task }) => task.state !== 'unknown' && !isWell(task));
  const failed: Missing[] = bad.map(({ task }) => ({
    name: task.node.name,
    why: task.reason ?? `exit code ${String(task.exitCode ?? '?')}`,
  }));
  const lost: Missing[] = results.flatMap(({ task }) =>
    task.state === 'unknown' ? [{ name: task.node.name, why: task.reason ?? 'the outcome is unknown' }] : [],
  );
  if (held.length > 0)
    output.complain(`stopped after too many failures; skipped ${someNames(held.map(({ name }) => name))}`);
  return reportMissing(
    output,
    results.filter(({ task }) => isWell(task)).length,
    [...failed, ...missing],
    [...silent, ...lost],
  );
}

function show(names: readonly string[], result: Collected, output: VerbContext['output']): void {
  const { state, exitCode, reason, tookMs } = result.task;
  const end = state === 'done' ? `exit code ${String(exitCode ?? '?')}` : `${state}: ${printable(reason ?? '')}`;
  output.line(
    output.palette.dim(
      `--- ${someNames(names)}: ${end}${names.length === 1 && tookMs !== null ? `, ${formatDuration(tookMs)}` : ''}`,
    ),
  );
  output.passOn('stdout', Buffer.from(result.stdout));
  output.passOn('stderr', Buffer.from(result.stderr));
}
