/** `robonet forge ask` and `batch`. */
import { randomBytes } from 'node:crypto';
import { fstatSync } from 'node:fs';
import { Readable } from 'node:stream';
import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { localUser, readText } from './command-input.ts';
import type { Answer, Question } from './contract.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import { requestOf } from './question.ts';

const LIMIT_NAMES: Readonly<Record<string, string>> = {
  length: 'the token limit or the end of the context',
  time: 'the time limit',
  energy: 'the energy limit',
};

/** Removes control characters other than newline and tab, so that a model's output cannot control the terminal. */
const withoutControls = (text: string): string => text.replaceAll(/[^\P{Cc}\n\t]/gu, '');
const oneLine = (text: string): string => printable(text.trim().replaceAll(/\s*\n\s*/g, ' '));

function optionsOf(invocation: Invocation): Omit<Question, 'prompt' | 'private'> {
  const wattHours = invocation.number('maxEnergy');
  return {
    model: invocation.text('model'),
    on: invocation.text('on'),
    system: invocation.text('system'),
    temperature: invocation.number('temperature'),
    maxTokens: invocation.number('maxTokens'),
    maxMs: invocation.number('maxTime'),
    maxJoules: wattHours === undefined ? undefined : 3_600 * wattHours,
    user: localUser(invocation),
  };
}

function isInputRedirected(): boolean {
  const stats = fstatSync(0);
  return stats.isFIFO() || stats.isFile();
}

export async function ask(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const file = invocation.text('file');
  const size = invocation.number('jury');
  // Standard input is read only with `--file -`. Otherwise the command would consume the lines of a `while read` loop.
  if (file === undefined && isInputRedirected())
    output.note('Standard input is not part of the prompt; `--file -` adds it.');
  const prompt = [
    invocation.arguments.join(' '),
    ...(file === undefined ? [] : [readText(file, LIMITS.requestBytesMax)]),
  ].join('\n\n');
  const question = { ...optionsOf(invocation), prompt, private: invocation.flag('private') };
  if (size !== undefined) return askJury(invocation, { ...question, size }, context);
  const { on, maxMs, maxJoules, user } = question;
  const input = { request: requestOf(question), on, maxMs, maxJoules, user, private: question.private };
  let isMidLine = false;
  const note = (text: string): void => {
    output.note((isMidLine ? '\n' : '') + output.notePalette.dim(printable(text)));
    isMidLine = false;
  };
  // Text written to a file or pipe cannot be withdrawn, so it is buffered until the end if a failover would restart the
  // answer.
  let holds = false;
  let held = '';
  let hasWritten = false;
  const write = (text: string): void => output.passOn('stdout', Buffer.from(withoutControls(text)));
  for await (const event of clientFor(invocation).stream('forge.chat', input, { signal })) {
    if (event.kind === 'done') {
      write(held);
      return finish(event.answer, context);
    }
    if (event.kind === 'waiting') note(`Waiting: ${event.reason}.`);
    else if (event.kind === 'start') {
      note(`${event.model} on ${event.node}:`);
      holds ||= event.canContinue !== true;
    } else if (event.kind === 'failover') {
      if (event.restarts && hasWritten)
        throw new Fault(errors.modelServerFailed, `${event.why}, and no other striker can continue the answer`, {
          next: 'Ask again.',
        });
      note(`[${event.why}; the answer ${event.restarts ? 'starts again' : 'continues'}]`);
      if (event.restarts) held = '';
    } else if (event.isReasoning) holds = true;
    else if (holds && !output.interactive) held += event.text;
    else {
      write(event.text);
      isMidLine = output.interactive;
      hasWritten = !output.interactive && !output.json;
    }
  }
  throw new Fault(errors.modelServerFailed, 'the answer broke off');
}

function finish(answer: Answer, { output }: VerbContext): number {
  output.document('forge-answer', answer);
  if (!answer.text.endsWith('\n')) output.line('');
  const limit = LIMIT_NAMES[answer.finishReason];
  if (limit === undefined) return EXIT.ok;
  output.complain(`The answer stopped at ${limit}.`);
  return EXIT.partlyFailed;
}

async function askJury(
  invocation: Invocation,
  question: Question & { readonly size: number },
  { output, signal }: VerbContext,
): Promise<number> {
  const verdict = await clientFor(invocation).call('forge.jury', question, { signal, timeoutMs: 0 });
  const { text, jurors } = verdict;
  output.document('forge-verdict', verdict);
  output.line(
    text === null
      ? 'No majority.'
      : `${String(jurors.filter(({ agrees }) => agrees).length)} of ${String(jurors.length)} agree: ${oneLine(text)}`,
  );
  for (const { node, striker, text: own, agrees, error } of jurors)
    output.line(
      `  ${printable(`${striker} on ${node}`)} ${own === null ? `failed: ${oneLine(error ?? '')}` : `${agrees ? 'agrees' : 'dissents'}: ${oneLine(own)}`}`,
    );
  return text === null ? EXIT.partlyFailed : EXIT.ok;
}

export async function batch(invocation: Invocation, { output, signal }: VerbContext): Promise<number> {
  const path = invocation.argument(0) ?? '';
  const prompts = readText(path, LIMITS.batchBytesMax)
    .split(/\r\n?|\n/)
    .filter((line) => line.trim() !== '');
  if (prompts.length === 0)
    throw new Fault(errors.invalidModelRequest, `${path} has no prompts`, { next: 'Write one prompt per line.' });
  const id = invocation.text('resume') ?? randomBytes(4).toString('hex');
  output.note(
    printable(`Batch ${id} has ${String(prompts.length)} prompts. After an interruption, add --resume ${id}.`),
  );
  const body = Readable.from([Buffer.from(prompts.map((prompt) => JSON.stringify(prompt)).join('\n'))]);
  let failures = 0;
  let shownAt = systemClock.mono();
  for await (const item of clientFor(invocation).stream(
    'forge.batch',
    { ...optionsOf(invocation), id },
    { signal, body },
  )) {
    output.document('forge-item', item);
    output.line(oneLine(item.answer?.text ?? ''));
    const limit = LIMIT_NAMES[item.answer?.finishReason ?? ''];
    const problem = item.error ?? (limit === undefined ? null : `stopped at ${limit}`);
    if (problem !== null) output.complain(printable(`prompt ${String(item.index + 1)}: ${problem}`));
    failures += Number(problem !== null);
    if (systemClock.mono() - shownAt < 5 * SECOND) continue;
    output.note(`${String(item.index + 1)} of ${String(prompts.length)} done`);
    shownAt = systemClock.mono();
  }
  return failures === 0 ? EXIT.ok : EXIT.partlyFailed;
}
