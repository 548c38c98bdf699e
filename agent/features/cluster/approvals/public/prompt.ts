/** Asks a person at the terminal to confirm. */
import { createInterface } from 'node:readline/promises';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

export async function confirm(signal: AbortSignal): Promise<void> {
  if (!process.stdin.isTTY)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'this command needs confirmation, and there is no terminal to ask', {
      next: inTerminal('Add --yes.'),
    });
  if (!(await agrees('Continue?', signal))) throw notConfirmed();
}

export async function agrees(question: string, signal: AbortSignal): Promise<boolean> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  // Ctrl-C and Ctrl-D reject the question.
  const answer = await terminal.question(`${question} [y/N] `, { signal }).catch(() => undefined);
  terminal.close();
  if (answer === undefined) throw notConfirmed();
  return /^y(es)?$/i.test(answer.trim());
}

const notConfirmed = (): Fault =>
  new Fault(ERROR_CODE.interrupted, 'not confirmed', { effect: 'Nothing was requested.', changedNothing: true });
