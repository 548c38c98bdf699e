/** Follows the rollout of a service from a command. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { AgentClient } from '#agent/api/client.ts';
import { assert } from '#core/errors/assert.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { ServiceView } from './contract.ts';
import { errors } from './errors.ts';
import { linesOfVersion } from './journal-lines.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';

const POLL_MS = 300;
const FAILURE_LINES = 10;
const STALLED_MS = LIMITS.startMsMax + 3 * LIMITS.stopGraceMs;

/** Prints the result and returns the exit code. */
export function reportRollout(view: ServiceView, version: string, { output }: VerbContext): number {
  const healthy = view.replicas.filter((replica) => replica.state === 'healthy' && replica.version === version).map(({ node }) => node);
  output.line(
    printable(
      `${view.name}: ${String(healthy.length)} of ${String(view.spec.replicas)} replicas healthy${healthy.length > 0 ? ` on ${healthy.join(', ')}` : ''}`,
    ),
  );
  if (view.unplaced === null) return EXIT.ok;
  output.complain(printable(`Some replicas wait for a suitable node: ${view.unplaced}`));
  return EXIT.partlyFailed;
}

export async function awaitRollout(client: AgentClient, name: string, version: string, context: VerbContext, isRollback = false): Promise<ServiceView> {
  const { output, signal } = context;
  const shown = new Set<string>();
  for (let progressAt = performance.now(); ; await sleep(POLL_MS, undefined, { signal })) {
    const view = await viewOf(client, name, context);
    if (view.version !== version)
      throw new Fault(errors['RN-SERVICE-002'], `another command changed ${name}`, {
        effect: 'Its definition applies.',
        next: `Run \`robonet service list ${name}\`.`,
      });
    const updated = view.replicas.filter((replica) => replica.version === version && replica.state !== 'unreachable');
    for (const { node, state, detail } of updated) {
      if (state === 'failing') throw await failure(client, isRollback ? { ...view, previous: null } : view, node, detail ?? '', context);
      const line = printable(`${node}: ${state}${detail === null ? '' : `, ${detail}`}`);
      if (shown.has(line)) continue;
      shown.add(line);
      output.note(output.notePalette.dim(line));
      progressAt = performance.now();
    }
    if (view.state === 'healthy') return view;
    const isIdle = updated.every(({ state }) => state === 'healthy');
    const isComplete = view.replicas.every((replica) => replica.version === version || replica.state === 'unreachable');
    const waitedMs = performance.now() - progressAt;
    if (view.unplaced !== null && isIdle && (isComplete || waitedMs > LIMITS.startupGraceMs)) return view;
    if (waitedMs > STALLED_MS)
      throw new Fault(errors['RN-SERVICE-003'], `${name} makes no progress`, { next: `Run \`robonet service list ${name}\` and \`robonet status\`.` });
  }
}

async function failure(
  client: AgentClient,
  { name, version, previous }: ServiceView,
  node: string,
  detail: string,
  { output, signal }: VerbContext,
): Promise<Fault> {
  const log = await Array.fromAsync(client.stream('services.logs', { name, node }, { signal }), ({ text }) => text);
  for (const text of linesOfVersion(log, version).slice(-FAILURE_LINES)) output.note(printable(`${node} | ${text}`));
  const undo = previous === null ? `robonet service stop ${name}` : `robonet service update ${name} --rollback`;
  return new Fault(errors['RN-SERVICE-003'], printable(`${name} is failing on ${node}: ${detail}`), {
    next: `Correct it with \`robonet service update ${name}\`, or run \`${undo}\`.`,
  });
}

export async function viewOf(client: AgentClient, name: string, { signal }: VerbContext): Promise<ServiceView> {
  const [view] = await client.call('services.list', { name }, { signal });
  assert(view !== undefined, 'a named service is listed or refused');
  return view;
}
