/** `robonet barrier wait` and `list`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { CALL_MS_MAX } from './command-input.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';

export function wait(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const [name = '', count = ''] = invocation.arguments;
  const parties = Number(count);
  const timeoutMs = invocation.number('timeout') ?? 0;
  if (!/^\d+$/.test(count) || parties < 1 || parties > LIMITS.partiesMax)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      `'${count}' is not a number of parties from 1 to ${String(LIMITS.partiesMax)}`,
    );
  const run = async (): Promise<undefined> => {
    output.note(printable(`waiting at barrier ${name} for ${count} parties`));
    await clientFor(invocation).call(
      'pools.barrier',
      { name, parties, timeoutMs },
      { signal, timeoutMs: timeoutMs + CALL_MS_MAX },
    );
    output.document('barrier-passed', { name, parties });
  };
  const plan = { steps: [`wait at barrier ${name} for ${count} parties`] };
  return runLocalChange({ method: 'pools.barrier', plan, run }, invocation, context);
}

export async function list(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const barriers = await clientFor(invocation).call('pools.barriers', {}, { signal });
  output.document('barriers', { barriers });
  if (barriers.length === 0) output.note('nobody waits at a barrier');
  output.line(
    ...barriers.map(({ name, parties, waiting }) =>
      printable(`${name}: ${String(waiting)} of ${String(parties)} parties have arrived`),
    ),
  );
}
