/** `robonet service list`, `logs` and `dismiss`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { printableOutput } from './public/log-lines.ts';
import { MAIN_CONTAINER } from './public/containers.ts';
import type { ServiceView } from './public/schemas.ts';
import { portsOf } from './public/versions.ts';
import { replicasWanted } from './public/state-words.ts';
import * as changes from './public/changes.ts';

const PORTS_SHOWN = 4;
const COLUMNS = ['SERVICE', 'HEALTHY', 'NODE', 'PORT', 'VERSION', 'RESTARTS', 'STATE'];

export async function listServices(invocation: Invocation, { output, signal }: VerbContext): Promise<number> {
  const name = invocation.argument(0);
  const services = await clientFor(invocation).call('services.list', { name }, { signal });
  output.document('service-list', { services });
  if (services.length === 0) output.note('No services. Start one with `robonet service run NAME -- COMMAND`.');
  else output.table(COLUMNS, services.flatMap(rowsOf));
  for (const service of services) {
    if (service.links?.[0] !== undefined) output.line(printable(`${service.name} is at ${service.links.join(', ')}`));
    if (service.stalled != null) output.line(printable(`${service.name} is stalled: ${service.stalled}`));
    for (const { node, path } of service.leftBehind ?? [])
      output.line(printable(`${service.name} has left data in ${path} on ${node}`));
  }
  if (name !== undefined)
    output.line(
      '',
      ...Object.entries(services[0]?.spec ?? {})
        .filter(([, value]) => !['""', '[]', '{}'].includes(JSON.stringify(value)))
        .map(([field, value]) => printable(`${field}: ${JSON.stringify(value)}`)),
    );
  return invocation.flag('check') && services.some(({ state }) => state !== 'healthy') ? EXIT.failed : EXIT.ok;
}

function rowsOf({ name, spec, version, replicas, unplaced }: ServiceView): string[][] {
  const healthy = `${String(replicas.filter(({ state }) => state === 'healthy').length)}/${String(replicasWanted({ spec, replicas }))}`;
  const ports = portsOf(spec);
  const rows = replicas.map(({ node, version: running, restarts, state, detail }) => [
    node,
    (ports.slice(0, PORTS_SHOWN).join() || '-') +
      (ports.length > PORTS_SHOWN ? ` +${String(ports.length - PORTS_SHOWN)}` : ''),
    running.slice(0, 7) + (running === version ? '' : ' (old)'),
    String(restarts),
    detail === null ? state : `${state}: ${detail}`,
  ]);
  if (unplaced !== null) rows.push(['-', '-', '-', '-', `pending: ${unplaced}`]);
  if (rows.length === 0) rows.push(['-', '-', '-', '-', spec.replicas === 0 ? 'scaled to 0' : 'pending']);
  return rows.map((row) => [name, healthy, ...row.map((cell) => printable(cell))]);
}

export async function showLogs(invocation: Invocation, { output, signal }: VerbContext): Promise<number> {
  const query = {
    name: invocation.argument(0) ?? '',
    node: invocation.text('on'),
    lines: invocation.number('lines'),
    follow: invocation.flag('follow'),
  };
  let isComplete = true;
  for await (const line of clientFor(invocation).stream('services.logs', query, { signal })) {
    output.document('service-log', line);
    if (line.isError) output.complain(printable(`no log from ${line.node}: ${line.text}`));
    else
      output.line(
        printable(
          `${formatTimestamp(line.at)} ${line.node}${(line.container ?? MAIN_CONTAINER) === MAIN_CONTAINER ? '' : ` ${line.container ?? ''}`} | `,
        ) + printableOutput(line.text),
      );
    isComplete &&= !line.isError;
    await output.drained(signal);
  }
  return isComplete ? EXIT.ok : EXIT.partlyFailed;
}

export function dismissData(invocation: Invocation, context: VerbContext): Promise<number> {
  const name = invocation.argument(0) ?? '';
  const node = invocation.text('on');
  if (node === undefined)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      `name the node that has the data: \`robonet service dismiss ${name} --on NODE\``,
    );
  return runChange(changes.dismissData, { name, node }, invocation, context, { document: 'service-dismiss' });
}
