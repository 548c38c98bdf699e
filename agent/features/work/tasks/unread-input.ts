/** Refuses the standard input of `run --repeatable`, because a task that starts again could not read it twice. */
import { fstatSync } from 'node:fs';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

/** How long to wait for a pipe's first byte or its end. `ssh` keeps a pipe open although nothing is written to it. */
const PIPE_WAIT_MS = 500;

type Stdin = NodeJS.ReadStream & { readonly fd: number };

export interface UnreadInput {
  /** Throws if input has arrived while the task ran. */
  checkAgain(): Promise<void>;
}

/** Throws if there is input. Returns undefined if there will be none. */
export async function refuseInput(stdin: Stdin, output: VerbContext['output']): Promise<UnreadInput | undefined> {
  const input = await inputOf(stdin);
  if (input === 'data') throw refusal();
  if (input === 'none') return undefined;
  return {
    async checkAgain() {
      const later = await inputOf(stdin);
      if (later === 'data') throw refusal('The command ran without its input.');
      if (later === 'silent')
        output.note('a --repeatable task gets no standard input; add --no-input if none is meant');
    },
  };
}

function refusal(effect?: string): Fault {
  return new Fault(ERROR_CODE.invalidTask, 'a --repeatable task cannot read standard input', {
    ...(effect !== undefined && { effect }),
    next: inTerminal('Leave out --repeatable, or add --no-input if the command needs no input.'),
  });
}

async function inputOf(stdin: Stdin): Promise<'data' | 'none' | 'silent'> {
  const stats = fstatSync(stdin.fd);
  if (stats.isFile()) return stats.size > 0 ? 'data' : 'none';
  if (stdin.readableEnded || !(stats.isFIFO() || stats.isSocket())) return 'none';
  const { promise, resolve } = Promise.withResolvers<'data' | 'none' | 'silent'>();
  const onData = (): void => resolve('data');
  const onEnd = (): void => resolve('none');
  const timer = systemClock.after(PIPE_WAIT_MS, () => resolve('silent'));
  stdin.on('data', onData).on('end', onEnd).resume();
  const input = await promise;
  clearTimeout(timer);
  stdin.off('data', onData).off('end', onEnd).pause();
  return input;
}
