/** Shows a run in the terminal, once or until it ends. */
import type { AgentClient } from '#agent/api/client.ts';
import { reconnecting } from '#agent/api/reconnecting.ts';
import { clientFor } from '#agent/cli/connection.ts';
import type { Change } from '#agent/platform/changes/change.ts';
import { assert } from '#core/errors/assert.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { RunView } from './contract.ts';
import { detailOf, graphLines, headline, isItem, reportLines, stateOf } from './run-text.ts';

const WRAP_OFF = '\u001B[?7l';
const WRAP_ON = '\u001B[?7h';
const CLEAR_BELOW = '\u001B[J';

export function printRun(run: RunView, output: Output): void {
  const report = reportLines(run);
  output.line(
    headline(run),
    ...graphLines(run, output.palette, output.interactive ? output.columns : 160),
    ...(report.length === 0 ? [] : ['', ...report]),
  );
}

export function exitCodeOfRun({ state }: RunView): ExitCode {
  return state === 'failed' || state === 'cancelled' ? EXIT.failed : EXIT.ok;
}

/**
 * Wraps a change that returns a run, so that it also follows the run to its end unless `--detach` is given. The outcome
 * has no message, because the command prints the run itself.
 */
export function following<Input>(
  change: Change<Input, Input, RunView, RunView>,
  invocation: Invocation,
  context: VerbContext,
): Change<Input, Input, RunView, RunView> {
  return {
    ...change,
    async run(resolved, runContext) {
      const { result: run } = await change.run(resolved, runContext);
      assert(run !== undefined, 'the method returns the run');
      const result = invocation.flag('detach') ? run : await followRun(clientFor(invocation), run.id, context);
      return { message: '', result };
    },
  };
}

export async function followRun(client: AgentClient, id: string, { output, signal }: VerbContext): Promise<RunView> {
  const show = output.noteInteractive ? redraw(output) : listChanges(output);
  const note = (line: string): void => {
    show(null);
    output.note(line);
  };
  const watch = (): AsyncIterable<RunView> =>
    client.stream('workflows.watch', { run: id, endOnly: output.json || output.quiet }, { signal });
  try {
    for await (const run of reconnecting(client, watch, { signal, output: { note } })) {
      show(run.state === 'running' ? run : null);
      if (run.state !== 'running') return run;
    }
    return await client.call('workflows.show', { run: id }, { signal });
  } catch (error) {
    output.note(
      `the run continues: see \`robonet workflow show ${id}\`, or stop it with \`robonet workflow cancel ${id}\``,
    );
    throw error;
  }
}

/** Returns a function that draws a run's graph over the previous one; passing null erases the graph. */
function redraw(output: Output): (run: RunView | null) => void {
  let height = 0;
  return (run) => {
    const lines =
      run === null
        ? []
        : [
            headline(run),
            ...graphLines(run, output.notePalette, output.columns, fitting(run)),
            ...hints(run).slice(0, 1),
          ];
    output.noteRaw(
      `${height > 0 ? `\u001B[${String(height)}F` : ''}${CLEAR_BELOW}${WRAP_OFF}${lines.map((line) => `${line}\n`).join('')}${WRAP_ON}`,
    );
    height = lines.length;
  };
}

/**
 * Returns the steps that fit on the screen. Finished items are dropped first, then the steps before the first
 * unfinished step.
 */
function fitting({ steps }: RunView): RunView['steps'] {
  const room = Math.max(3, (process.stderr.rows || 24) - 4);
  const shown =
    steps.length <= room
      ? steps
      : steps.filter((step) => !isItem(step) || ['running', 'waiting', 'failed'].includes(step.state));
  const first = shown.findIndex(({ state }) => state === 'running' || state === 'waiting');
  return shown.slice(Math.max(0, Math.min(first - 1, shown.length - room))).slice(0, room);
}

function hints({ id, steps }: RunView): readonly string[] {
  return steps
    .filter(({ question }) => question !== undefined)
    .map(({ name }) => `answer with: robonet workflow approve ${id} '${name}' (or reject)`);
}

/** Returns a function that prints one line for each change of a run, for logs and pipes. */
function listChanges(output: Output): (run: RunView | null) => void {
  const shown = new Map<string, string>();
  const note = (key: string, line: string): void => {
    if (shown.get(key) !== line) output.note(printable(line));
    shown.set(key, line);
  };
  return (run) => {
    if (run === null) return;
    note('', `run ${run.id} of ${run.workflow}`);
    for (const step of run.steps)
      if (step.state !== 'pending')
        note(step.name, `${step.name}: ${stateOf(step)}${step.state === 'waiting' ? `, ${detailOf(step, run)}` : ''}`);
    for (const hint of hints(run)) note(hint, hint);
  };
}
