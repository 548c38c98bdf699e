/** Follows the rollout of a service from a command. */
import { stripVTControlCharacters } from 'node:util';
import type { AgentClient } from '#agent/api/client.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { assert } from '#core/errors/assert.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { startPeriodOf, stopPeriodOf } from './containers.ts';
import type { ServiceView } from './view.ts';
import { errors } from './errors.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';

const POLL_MS = 300;
const FAILURE_LINES = 10;

/** Prints the result and returns the exit code. `isUnderWay`: the command has changed the service and not waited for the effect. */
export function reportRollout(view: ServiceView, version: string, { output }: VerbContext, isUnderWay = false): number {
  const healthy = view.replicas
    .filter((replica) => replica.state === 'healthy' && replica.version === version)
    .map(({ node }) => node);
  output.line(
    printable(
      `${view.name}: ${String(healthy.length)} of ${String(view.spec.replicas)} replicas healthy${healthy.length > 0 ? ` on ${healthy.join(', ')}` : ''}`,
    ),
  );
  for (const link of view.links ?? []) output.line(printable(`  ${link}`));
  for (const { node, path } of view.leftBehind ?? [])
    output.complain(printable(`${view.name} has left data in ${path} on ${node}.`));
  const failing = isUnderWay ? [] : view.replicas.filter(({ state }) => state === 'failing');
  for (const { node, detail } of failing)
    output.complain(printable(`${view.name} is failing on ${node}: ${detail ?? ''}`));
  if (view.stalled != null) output.complain(printable(`${view.name} is stalled: ${view.stalled}`));
  if (view.unplaced !== null) output.complain(printable(`Some replicas wait for a suitable node: ${view.unplaced}`));
  if (failing.length > 0 || view.stalled != null) return EXIT.failed;
  return view.unplaced !== null || (!isUnderWay && view.state === 'degraded') ? EXIT.partlyFailed : EXIT.ok;
}

export async function awaitRollout(
  client: AgentClient,
  name: string,
  version: string,
  context: VerbContext,
  isRollback = false,
): Promise<ServiceView> {
  const { output, signal } = context;
  const shown = new Set<string>();
  for (let progressAt = systemClock.mono(); ; await systemClock.sleep(POLL_MS, { signal })) {
    const view = await viewOf(client, name, context);
    if (view.version !== version)
      throw new Fault(errors['RN-SERVICE-002'], `another command changed ${name}`, {
        effect: 'Its definition applies.',
        next: `Run \`robonet service list ${name}\`.`,
      });
    if (view.stalled != null)
      throw new Fault(errors['RN-SERVICE-003'], printable(`${name} is stalled: ${view.stalled}`), {
        next: `Read \`robonet service logs ${name}\`.`,
      });
    const updated = view.replicas.filter((replica) => replica.version === version && replica.state !== 'unreachable');
    for (const { node, state, detail } of updated) {
      if (state === 'failing')
        throw await failure(client, isRollback ? { ...view, previous: null } : view, node, detail ?? '', context);
      const line = printable(`${node}: ${state}${detail === null ? '' : `, ${detail}`}`);
      if (shown.has(line)) continue;
      shown.add(line);
      output.note(output.notePalette.dim(line));
      progressAt = systemClock.mono();
    }
    if (view.state === 'healthy') return view;
    const isIdle = updated.every(({ state }) => state === 'healthy');
    const isComplete = view.replicas.every((replica) => replica.version === version || replica.state === 'unreachable');
    const waitedMs = systemClock.mono() - progressAt;
    if (view.unplaced !== null && isIdle && (isComplete || waitedMs > LIMITS.startupGraceMs)) return view;
    if (waitedMs > patienceFor(view))
      throw new Fault(errors['RN-SERVICE-003'], `${name} makes no progress`, {
        next: `Run \`robonet service list ${name}\` and \`robonet status\`.`,
      });
  }
}

/** Time for one replica to stop and for its successor to start. */
function patienceFor({ spec, previous }: ServiceView): number {
  const stopMs = Math.max(stopPeriodOf(spec), stopPeriodOf(previous ?? spec));
  return startPeriodOf(spec) + stopMs + 3 * LIMITS.stopGraceMs;
}

async function failure(
  client: AgentClient,
  { name, version, previous }: ServiceView,
  node: string,
  detail: string,
  { output, signal }: VerbContext,
): Promise<Fault> {
  const log = await Array.fromAsync(client.stream('services.logs', { name, node }, { signal }));
  const lastOfOther = log.findLastIndex((line) => (line.version ?? version) !== version);
  for (const { text } of log.slice(lastOfOther + 1).slice(-FAILURE_LINES))
    output.note(printable(`${node} | ${stripVTControlCharacters(text)}`));
  const undo = previous === null ? `robonet service stop ${name}` : `robonet service update ${name} --rollback`;
  const hint = detail.endsWith('exited with code 0')
    ? 'A service must stay in the foreground; for a command that ends, use `robonet run`. '
    : '';
  return new Fault(errors['RN-SERVICE-003'], printable(`${name} is failing on ${node}: ${detail}`), {
    next: `${hint}Correct it with \`robonet service update ${name}\`, or run \`${undo}\`.`,
  });
}

export async function viewOf(client: AgentClient, name: string, { signal }: VerbContext): Promise<ServiceView> {
  const [view] = await client.call('services.list', { name }, { signal });
  assert(view !== undefined, 'a named service is listed or refused');
  return view;
}
