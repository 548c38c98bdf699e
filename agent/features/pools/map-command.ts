/** `robonet map`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { checkTemplate, commandFor } from './arguments.ts';
import { CALL_MS_MAX, deploymentOf, inputLines, requirePipedInput } from './command-input.ts';
import { countOf, exitCodeOf } from './job-text.ts';
import { POOL_LIMITS as LIMITS } from './limits.ts';
import { type Item, runInOrder } from './ordered-run.ts';
import { ResumeFile } from './resume-file.ts';

const PREVIEWS_MAX = 5;

export async function map(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const command = invocation.arguments;
  checkTemplate(command);
  requirePipedInput('seq 10 | robonet map -- factor {}');
  const workers = await deploymentOf(invocation, command, invocation.number('jobs'));
  const path = invocation.text('resume');
  const resume = path === undefined ? undefined : new ResumeFile(path, command);
  async function* items(): AsyncGenerator<readonly Item[]> {
    for await (const lines of inputLines(invocation.flag('null') ? '\0' : undefined))
      yield lines.map(({ number, text }) => ({ id: String(number), input: text, result: resume?.take(text) }));
  }

  if (invocation.flag('dryRun')) {
    const { nodes } = await client.call('pools.place', workers, { signal, timeoutMs: CALL_MS_MAX });
    const left: string[] = [];
    for await (const batch of items()) for (const { input, result } of batch) if (result === undefined) left.push(input as string);
    const previews = left.slice(0, PREVIEWS_MAX).map((item) => `run ${commandFor(command, item).map(quote).join(' ')}`);
    return sayWould(context, `spread ${countOf(left.length, 'item')} over ${nodes.join(', ')}`, ...previews);
  }

  resume?.append([]);
  const request = { workers, retries: invocation.number('retries'), timeoutMs: invocation.number('timeout') };
  const { total, failed, skipped } = await runInOrder(
    {
      items: items(),
      window: LIMITS.mapWindow,
      isLine: false,
      open: (body) => client.stream('pools.map', request, { body, signal }),
      onResults: (done) =>
        resume?.append(
          done.flatMap(({ input, result }) => (result?.state === 'succeeded' ? { input: input as string, output: result.output, worker: result.worker } : [])),
        ),
    },
    context,
  );
  if (skipped > 0) output.note(`${String(skipped)} of ${countOf(total, 'item')} came from ${path ?? ''}`);
  if (failed > 0) output.note(`${String(failed)} of ${countOf(total, 'item')} failed${path === undefined ? '' : '; the same command runs only those again'}`);
  return exitCodeOf(failed, total);
}

function quote(word: string): string {
  return /^[\w%+,./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
