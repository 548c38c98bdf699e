/**
 * Prompts on the terminal, one at a time even for parallel hosts. Without a terminal, every prompt returns no answer. Answers are never echoed, logged or kept
 * beyond the run.
 */
import { confirm, isCancel, multiselect, password, text } from '@clack/prompts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

export interface Choice {
  readonly value: string;
  readonly label: string;
  readonly hint?: string;
}

export interface Asker {
  /** Whether a user can be prompted. */
  readonly present: boolean;
  secret(question: string): Promise<string | null>;
  text(question: string, suggestion: string): Promise<string | null>;
  confirm(question: string): Promise<boolean>;
  /**
   * Lets the user select any number of choices, with `marked` preselected. Returns the selected values, or null without
   * a terminal.
   */
  choose(question: string, choices: readonly Choice[], marked: readonly string[]): Promise<readonly string[] | null>;
}

/** Creates an asker that prompts on the terminal. `around` wraps each prompt, to pause other output. */
export function terminalAsker(present: boolean, around: <Value>(ask: () => Promise<Value>) => Promise<Value>): Asker {
  let last: Promise<unknown> = Promise.resolve();
  const inTurn = <Value>(ask: () => Promise<Value | symbol>): Promise<Value> => {
    const mine = last.then(async () => {
      const answer = await around(ask);
      if (isCancel(answer) || typeof answer === 'symbol')
        throw new Fault(ERROR_CODE.provisionInterrupted, 'the prompt was cancelled');
      return answer;
    });
    last = mine.catch(() => undefined);
    return mine;
  };
  const output = process.stderr;
  if (!present)
    return {
      present,
      secret: () => Promise.resolve(null),
      text: () => Promise.resolve(null),
      confirm: () => Promise.resolve(false),
      choose: () => Promise.resolve(null),
    };
  return {
    present,
    secret: (question) => inTurn<string>(() => password({ message: question, output })),
    text: (question, suggestion) => inTurn<string>(() => text({ message: question, initialValue: suggestion, output })),
    confirm: (question) => inTurn<boolean>(() => confirm({ message: question, initialValue: false, output })),
    choose: (question, choices, marked) =>
      inTurn<readonly string[]>(() =>
        multiselect({
          message: question,
          options: choices.map(({ value, label, hint }) => ({ value, label, ...(hint === undefined ? {} : { hint }) })),
          initialValues: [...marked],
          required: false,
          output,
        }),
      ),
  };
}
