/** `robonet map`. */
import { quoteWord } from '#core/terminal/quoting.ts';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { reconnecting } from '#agent/api/reconnecting.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { TASK_LIMITS } from '#agent/features/work/tasks/public/limits.ts';
import { filesAt } from '#agent/features/work/tasks/public/task-input.ts';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { checkReplacements, checkTemplate, commandFor, expand, hasNumber, withoutPositions } from './arguments.ts';
import { CALL_MS_MAX, deploymentOf, inputLines, requirePipedInput } from './command-input.ts';
import type { Deployment, JobView } from './contract.ts';
import { errors } from './errors.ts';
import { type FileItem, type FileJob, pathsOf, remoteCommand, stampOf } from './file-job.ts';
import { mapFiles, type Slots } from './file-map.ts';
import { countOf, exitCodeOf } from './job-text.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { type Item, runInOrder } from './ordered-run.ts';
import { ResumeFile } from './resume-file.ts';

const PREVIEWS_MAX = 5;

export async function map(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const command = invocation.arguments.map(withoutPositions);
  const words = [
    ...command,
    ...(['transferfile', 'return', 'trc'] as const).flatMap((option) => invocation.texts(option).map(withoutPositions)),
  ];
  output.note(...checkReplacements(words));
  checkTemplate(command);
  requirePipedInput('seq 10 | robonet map -- factor {}');
  const workers = {
    ...(await deploymentOf(invocation, command, invocation.number('jobs'))),
    ...(command.some(hasNumber) && { isNumbered: true }),
  };
  const path = invocation.text('resume');
  const job = await fileJobOf(invocation, workers);
  const fileWords = [
    ...(job?.transfers ?? []).flatMap((file) => ['--transferfile', file]),
    ...(job?.returns ?? []).flatMap((file) => ['--return', file]),
  ];
  const resume = path === undefined ? undefined : new ResumeFile(path, [...fileWords, ...command], workers);
  if (resume !== undefined && resume.outdated > 0 && !invocation.flag('keepResults'))
    throw new Fault(
      errors.poolRequestRefused,
      `${path ?? ''} has ${countOf(resume.outdated, 'result')} from before --file or --env changed`,
      { next: 'To run every item again, name a new file for --resume. To run only the others, add --keep-results.' },
    );
  /**
   * Describes what a saved result depends on besides the item: its number, if `{#}` is used, and the size and time of
   * its files.
   */
  const circumstances = (item: FileItem): string | undefined =>
    words.some(hasNumber) ? `#${item.id} ${job === undefined ? '' : stampOf(job, item)}` : job && stampOf(job, item);
  /**
   * Each item's `circumstances` from before its files were sent, by item id, so that an item whose file changes later
   * runs again.
   */
  const sentAs = new Map<string, string | undefined>();
  const savedResult = (item: FileItem): JobView | undefined => {
    if (resume === undefined) return undefined;
    const now = circumstances(item);
    const saved = pathsOf(job?.returns ?? [], item).every((file) => existsSync(file))
      ? resume.take(item.input, now)
      : undefined;
    if (saved === undefined && job !== undefined && !replacesInput(job, item)) sentAs.set(item.id, now);
    return saved;
  };
  const recordsOf = ({ id, input, result }: Item): Parameters<ResumeFile['append']>[0] => {
    const files = sentAs.get(id) ?? circumstances({ id, input: input as string });
    sentAs.delete(id);
    return result?.state === 'succeeded'
      ? [{ input: input as string, output: result.output, worker: result.worker, files }]
      : [];
  };
  const claim = resultClaims(job?.returns ?? []);
  async function* items(): AsyncGenerator<readonly Item[]> {
    for await (const lines of inputLines(invocation.flag('null') ? '\0' : undefined))
      yield lines.map(({ number, text }) => {
        const item = { id: String(number), input: text };
        claim(item);
        return { ...item, result: savedResult(item) };
      });
  }

  const plan = async () => {
    const { nodes } = await client.call('pools.place', workers, { signal, timeoutMs: CALL_MS_MAX });
    const left: FileItem[] = [];
    for await (const batch of items())
      for (const { id, input, result } of batch) if (result === undefined) left.push({ id, input: input as string });
    const previews = left.slice(0, PREVIEWS_MAX).map((item) => {
      const files = (verb: string, paths: readonly string[] = []): string[] =>
        pathsOf(paths, item).map((file) => `${verb} ${quoteWord(file)}`);
      const line = job === undefined ? commandFor(command, item.input, item.id) : remoteCommand(job, item);
      return [
        ...files('send', job?.transfers),
        `run ${line.map(quoteWord).join(' ')}`,
        ...files('return', job?.returns),
      ].join(', ');
    });
    return { steps: [`spread ${countOf(left.length, 'item')} over ${nodes.join(', ')}`, ...previews] };
  };

  const run = async (): Promise<number | undefined> => {
    resume?.append([]);
    const request = { workers, retries: invocation.number('retries'), timeoutMs: invocation.number('timeout') };
    const slots = job === undefined ? [] : await slotsOf(client, workers, signal);
    const { total, failed, skipped } = await runInOrder(
      {
        items: items(),
        window: LIMITS.mapWindow,
        isLine: false,
        open: (body) =>
          job === undefined
            ? mapInPool(client, request, body, context)
            : mapFiles(client, { ...job, retries: request.retries ?? 0 }, slots, body(), signal),
        onResults: (done) => resume?.append(done.flatMap(recordsOf)),
      },
      context,
    );
    if (skipped > 0) output.note(`${String(skipped)} of ${countOf(total, 'item')} came from ${path ?? ''}`);
    if (failed > 0)
      output.note(
        `${String(failed)} of ${countOf(total, 'item')} failed${path === undefined ? '' : '; the same command runs only those again'}`,
      );
    return exitCodeOf(failed, total);
  };
  return runLocalChange({ method: 'pools.map', plan, run }, invocation, context);
}

/** Runs the items in a temporary pool, which the command finds again by its id after a lost connection. */
function mapInPool(
  client: AgentClient,
  request: InputOf<Api['pools.map']>,
  body: () => AsyncIterable<Uint8Array>,
  context: VerbContext,
): AsyncIterable<readonly JobView[]> {
  const { signal } = context;
  const id = randomBytes(4).toString('hex');
  async function* open(): AsyncGenerator<readonly JobView[]> {
    try {
      yield* client.stream('pools.map', { ...request, id }, { body: body(), signal });
    } catch (error) {
      if (!isUnsupportedByPeer(error)) throw error;
      yield* client.stream('pools.map', request, { body: body(), signal });
    }
  }
  return reconnecting(client, open, context);
}

/** Returns the job for a `map` that transfers or returns files, or undefined if it does neither. */
async function fileJobOf(invocation: Invocation, { command, env }: Deployment): Promise<FileJob | undefined> {
  const both = invocation.texts('trc');
  const transfers = [...invocation.texts('transferfile'), ...(both.length > 0 ? ['{}'] : [])].map(withoutPositions);
  const returns = [...invocation.texts('return'), ...both].map(withoutPositions);
  if (transfers.length + returns.length === 0) return undefined;
  const fixed = returns.find((file) => expand(file, 'a/a.a', '1') === expand(file, 'b/b.b', '2'));
  if (fixed !== undefined)
    throw new Fault(errors.poolRequestRefused, `every item would overwrite ${fixed}`, {
      next: 'Name the result after its item, as in --return {.}.out.',
    });
  const timeoutMs = invocation.number('timeout') ?? LIMITS.timeoutMsDefault;
  if (timeoutMs > TASK_LIMITS.timeoutMsMax)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'with files, --timeout is at most 24h');
  return { command, env, transfers, returns, timeoutMs, files: await filesAt(invocation.texts('file')) };
}

/** Whether the item's results include one of the files that it was sent. */
function replacesInput({ transfers, returns }: FileJob, item: FileItem): boolean {
  return pathsOf(transfers, item).some((sent) =>
    pathsOf(returns, item).some((path) => `${resolve(sent)}/`.startsWith(`${resolve(path)}/`)),
  );
}

/** Returns a function that records each item's result paths, and throws if a result would overwrite another item's. */
function resultClaims(returns: readonly string[]): (item: FileItem) => void {
  const owners = new Map<string, string>();
  // Items may share a folder, such as {//}.
  const own = returns.filter((file) => expand(file, 'a/a.a') !== expand(file, 'a/b.b'));
  return ({ id, input: item }) => {
    for (const path of pathsOf(own, { id, input: item })) {
      const other = owners.get(resolve(path)) ?? item;
      if (other !== item)
        throw new Fault(
          errors.poolRequestRefused,
          `${quoteWord(other)} and ${quoteWord(item)} would both return ${quoteWord(path)}`,
          {
            effect: 'The second item and those after it were not run.',
            next: 'Keep the whole name in the result, as in --return {}.png.',
          },
        );
      owners.set(resolve(path), item);
    }
  };
}

async function slotsOf(client: AgentClient, workers: Deployment, signal: AbortSignal): Promise<readonly Slots[]> {
  const [placed, { nodes }] = await Promise.all([
    client.call('pools.place', workers, { signal, timeoutMs: CALL_MS_MAX }),
    client.call('status', {}, { signal }),
  ]);
  return placed.nodes.map((node) => {
    const cores = nodes.find(({ name }) => name === node)?.capabilities?.cpu.cores ?? 1;
    return { node, free: Math.min(workers.concurrency ?? cores, cores * TASK_LIMITS.tasksPerCore), lostAt: -Infinity };
  });
}
