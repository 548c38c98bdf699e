/** `robonet trace`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { formatLocal } from '#agent/cli/moment.ts';

const precise = (ms: number): string =>
  ms < SECOND ? `${ms.toFixed(ms < 10 ? 1 : 0)} ms` : `${(ms / SECOND).toFixed(2)} s`;

export async function showTrace(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const trace = await clientFor(invocation).call('logs.trace', { id: invocation.argument(0) ?? '' }, { signal });
  output.document('trace', trace);
  const start = trace.steps[0]?.at ?? 0;
  const end = Math.max(...trace.steps.map(({ at, durationMs }) => at + (durationMs ?? 0)));
  const rows = trace.steps.map(({ at, durationMs, node, name, peer, outcome, slowest }) => {
    const text = printable(`${name}${peer === null ? '' : ` → ${peer}`}${outcome === null ? '' : `: ${outcome}`}`);
    return [
      `+${precise(at - start)}`,
      durationMs === null ? '-' : precise(durationMs),
      printable(node),
      slowest ? output.palette.warn(`${text}  ← slowest`) : text,
    ];
  });
  const columns = [{ heading: 'START', align: 'right' }, { heading: 'TOOK', align: 'right' }, 'NODE', 'STEP'] as const;
  output.line(
    `${printable(trace.id)}: began ${formatLocal(start)}, took ${precise(end - start)}`,
    ...renderTable(columns, rows, output.palette.dim),
  );
  if (trace.unreachable.length > 0) output.note(`No answer from ${printable(trace.unreachable.join(', '))}.`);
  return undefined;
}
