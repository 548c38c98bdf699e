/**
 * Runs the client-side actions of a sentence (scripts, skills and file transfers) once they are shown and confirmed,
 * with the same code as `robonet run` and `robonet file`.
 */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import type { ErrandName } from '#agent/features/work/actions/public/errands.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { TASK_LIMITS } from '#agent/features/work/tasks/public/limits.ts';
import type { Party, TaskOrder } from '#agent/features/work/tasks/public/task.ts';
import { pushFile } from '#agent/features/work/actions/public/push-file.ts';
import { fetchFile } from '#agent/features/work/files/public/fetch-file.ts';
import { type Missing, reportMissing } from '#agent/cli/gathered.ts';
import { runEverywhere } from '#agent/features/work/tasks/public/run-all.ts';
import { filesAt, given, interpreterOf, type LocalFile } from '#agent/features/work/tasks/public/task-input.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

interface Ordered {
  readonly client: AgentClient;
  /**
   * The node selection as the sentence gave it. A node that is not yet trusted gets work only if the user named it
   * (K-3).
   */
  readonly query: { readonly needs: readonly string[]; readonly on: readonly string[] };
  /** The selected nodes that remain after the sentence's conditions. */
  readonly nodes: readonly Party[];
  readonly words: readonly string[];
  readonly reason: string;
  readonly dryRun: boolean;
  /** Asks the user to confirm. Rejects if the user declines. */
  readonly confirm: () => Promise<void>;
}

/** The function that runs each client-side action. */
export const CARRIERS: Readonly<Record<ErrandName, (ordered: Ordered, context: VerbContext) => Promise<ExitCode>>> = {
  'run-script': async (ordered, context) => {
    const files = await filesAt(ordered.words);
    return run(ordered, { command: interpreterOf(ordered.words[0] ?? '') }, files, context);
  },
  'run-skill': (ordered, context) => run(ordered, { command: ordered.words, isSkill: true }, [], context),
  'fetch-file': fetchAll,
  'push-file': ({ client, nodes, words: [from = '', path = ''], reason, dryRun, confirm }, context) =>
    pushFile(client, { from, path, needs: '', on: nodes.map(({ aid }) => aid), reason, dryRun, confirm }, context),
};

async function run(
  ordered: Ordered,
  what: Pick<TaskOrder, 'command' | 'isSkill'>,
  files: readonly LocalFile[],
  context: VerbContext,
): Promise<ExitCode> {
  const { client, query, nodes } = ordered;
  if (
    !(await isWanted(
      ordered,
      [`run ${what.command.join(' ')} on ${nodes.map(({ name }) => name).join(', ')}`],
      context,
    ))
  )
    return EXIT.ok;
  const order = {
    ...what,
    ...given(files),
    environment: {},
    timeoutMs: TASK_LIMITS.timeoutMsDefault,
    memoryBytes: null,
    input: files.length > 0,
  };
  const where = { needs: query.needs.join(','), on: query.on, among: nodes.map(({ aid }) => aid) };
  return runEverywhere(client, { ...order, ...where }, context, {
    rollout: { canary: null, batch: null, failedMax: null },
    files,
    live: false,
  });
}

async function fetchAll(ordered: Ordered, context: VerbContext): Promise<ExitCode> {
  const [path = ''] = ordered.words;
  const files = ordered.nodes.map(({ name }) => ({
    node: name,
    path,
    to: `${encodeURIComponent(name)}-${basename(path)}`,
  }));
  // The user did not choose these local file names, so an existing file is never overwritten.
  const taken = files.find(({ to }) => existsSync(to));
  if (taken !== undefined)
    throw new Fault(
      ERROR_CODE.localFileInaccessible,
      `${taken.to} already exists, and a sentence never overwrites a local file`,
    );
  const steps = files.map(({ node, to }) => `fetch ${path} from ${node} into ${to}`);
  if (!(await isWanted(ordered, steps, context))) return EXIT.ok;
  const failed: Missing[] = [];
  for (const file of files) {
    try {
      await fetchFile(ordered.client, file, context);
    } catch (error) {
      if (!isFault(error) || context.signal.aborted) throw error;
      failed.push({ name: file.node, why: error.message });
    }
  }
  return reportMissing(context.output, files.length - failed.length, failed, []);
}

/** Prints the steps and asks for confirmation. Returns false for a dry run, and throws if the user does not confirm. */
async function isWanted(
  { dryRun, confirm }: Ordered,
  steps: readonly string[],
  context: VerbContext,
): Promise<boolean> {
  if (dryRun) {
    sayWould(context, ...steps.map(printable));
    return false;
  }
  context.output.note(...steps.map(printable));
  await confirm();
  return true;
}
