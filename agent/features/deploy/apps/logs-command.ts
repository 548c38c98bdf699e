/** `robonet app logs`. */
import { clientFor } from '#agent/cli/connection.ts';
import { mergeByTime, printableOutput } from '#agent/features/deploy/services/public/log-lines.ts';
import type { NodeLogLine } from '#agent/features/deploy/services/public/schemas.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { containerNames, findContainers } from './find-app.ts';

export async function showLogs(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const { app, containers: named } = await findContainers(client, invocation, context);
  // As under Docker Compose, --tail counts the lines of each container.
  const containers = named ?? (Number.isFinite(invocation.number('tail')) ? containerNames(app) : [undefined]);
  const since = invocation.number('since');
  const tail = invocation.number('tail') ?? invocation.number('lines') ?? Infinity;
  const query = {
    name: app.name,
    node: invocation.text('on'),
    lines: tail === 0 || tail === Infinity ? ('all' as const) : tail,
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
    else output.line(printable(`${formatTimestamp(line.at)} ${source} | `) + printableOutput(line.text));
    isComplete &&= !line.isError;
    await output.drained(signal);
  };
  const logs = containers.map((container) => client.stream('services.logs', { ...query, container }, { signal }));
  // A merge would wait for the next line of a silent container.
  await Promise.all(
    (query.follow ? logs : [mergeByTime(logs)]).map(async (log) => {
      for await (const line of log) await print(line);
    }),
  );
  return isComplete ? EXIT.ok : EXIT.partlyFailed;
}
