/** `robonet app logs`. */
import { clientFor } from '#agent/cli/connection.ts';
import { SERVICE_LIMITS } from '#agent/features/deploy/services/public/limits.ts';
import type { NodeLogLine } from '#agent/features/deploy/services/public/schemas.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { containerNames, findContainers } from './find-app.ts';

const DEFAULT_LINES = 100;
const LINES_MAX = SERVICE_LIMITS.logHistoryLinesMax;

export async function showLogs(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const { app, containers: named } = await findContainers(client, invocation, context);
  // As under Docker Compose, --tail counts the lines of each container.
  const containers = named ?? (Number.isFinite(invocation.number('tail')) ? containerNames(app) : [undefined]);
  const since = invocation.number('since');
  const tail =
    invocation.number('tail') ?? invocation.number('lines') ?? (since === undefined ? DEFAULT_LINES : Infinity);
  const query = {
    name: app.name,
    node: invocation.text('on'),
    lines: Math.min(tail || DEFAULT_LINES, LINES_MAX),
    since: tail === 0 ? systemClock.wall() : since,
    until: invocation.number('until'),
    follow: invocation.flag('follow'),
  };
  const [only, second] = app.replicas;
  const mayHaveMoved = only !== undefined && second === undefined && app.spec.on.length !== 1;
  if (mayHaveMoved && query.node === undefined && since === undefined)
    output.note(printable(`The log on ${only.node}. For a node on which it ran before, add --since or --on NODE.`));

  const hasSeveralNodes = app.replicas.length > 1 || (app.replicas.length === 0 && app.spec.mode === 'global');
  let isComplete = true;
  const print = async (line: NodeLogLine): Promise<void> => {
    output.document('app-log', line);
    const source = [
      hasSeveralNodes || (only !== undefined && line.node !== only.node) ? line.node : undefined,
      line.container ?? app.name,
    ]
      .filter(Boolean)
      .join(' ');
    if (line.isError) output.complain(printable(`no log from ${line.node}: ${line.text}`));
    else output.line(printable(`${formatTimestamp(line.at)} ${source} | ${line.text}`));
    isComplete &&= !line.isError;
    await output.drained(signal);
  };
  const logs = containers.map((container) => client.stream('services.logs', { ...query, container }, { signal }));
  if (query.follow) {
    await Promise.all(
      logs.map(async (log) => {
        for await (const line of log) await print(line);
      }),
    );
    return isComplete ? EXIT.ok : EXIT.partlyFailed;
  }
  const read = await Promise.all(logs.map((log) => Array.fromAsync(log)));
  for (const line of read.flat().sort((a, b) => a.at - b.at)) await print(line);
  const ofNodes = read.flatMap((lines) => [...Map.groupBy(lines, ({ node }) => node).values()]);
  const [first] = ofNodes.find(({ length }) => tail > LINES_MAX && length >= LINES_MAX) ?? [];
  if (first !== undefined)
    output.complain(
      `These are only the last ${String(LINES_MAX)} lines. For earlier ones, add --until ${new Date(first.at).toISOString()}.`,
    );
  return isComplete && first === undefined ? EXIT.ok : EXIT.partlyFailed;
}
