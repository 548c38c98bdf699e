/** Passes an operation's events from the node that runs it to a client of any node. */
import type { OutputOf, ParsedInputOf, Rpc } from '#agent/platform/contract/contract.ts';
import { requestView, type RunnerParts } from '#agent/platform/operations/attempt.ts';
import type { Control } from '#agent/platform/operations/control.ts';
import { errors } from '#agent/platform/operations/errors.ts';
import { OPERATION_LIMITS as LIMITS } from '#agent/platform/operations/limits.ts';
import type { Records } from '#agent/platform/operations/records.ts';
import type { Runner } from '#agent/platform/operations/runner.ts';
import type { Followed, OperationView } from '#agent/platform/operations/view.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, ignoreFault, isFault } from '#core/errors/fault.ts';
import { viewOf } from './views.ts';

const LOOK_MS = 25;
const UNREACHABLE_MS = 500;

type Poll = Rpc['operations.poll'];

export interface Parts extends RunnerParts {
  readonly runner: Runner;
  readonly control: Control;
}

/**
 * Waits, on the node that runs an operation, for its next events or state. Returns sooner while a request is open, so
 * that a client is asked to sign in time.
 */
export async function poll(
  { platform, runner, control }: Parts,
  { id, cursor, revision }: ParsedInputOf<Poll>,
  signal: AbortSignal,
): Promise<OutputOf<Poll>> {
  for (let waitedMs = 0; ; waitedMs += LOOK_MS) {
    const operation = control.find(id);
    const { state, request } = operation.progress;
    const news = runner.eventsOf(id)?.after(cursor) ?? { events: [], cursor };
    const hasNews = news.events.length > 0 || operation.revision > revision || state !== 'running';
    if (hasNews || waitedMs >= (request === null ? LIMITS.pollMs : UNREACHABLE_MS))
      return { operation: viewOf(platform, operation), origin: request?.origin ?? null, ...news };
    await systemClock.sleep(LOOK_MS, { signal });
  }
}

/**
 * Yields an operation's events, states and requests to sign. The last item is the state in which it has stopped or
 * ended.
 */
export async function* follow(
  parts: Parts,
  id: string,
  signal: AbortSignal,
  node: string | undefined,
): AsyncGenerator<Followed> {
  let seen: ParsedInputOf<Poll> = { id, cursor: null, revision: 0 };
  let told = '';
  let awaited = { request: '', since: 0, isOffered: false };
  for (;;) {
    const { operation, origin, events, cursor } = await pollAnywhere(parts, seen, signal, node);
    seen = { id, cursor, revision: operation.revision };
    yield* events;
    const isOver = operation.state !== 'running';
    if (isOver && events.length > 0) continue;
    if (isOver) await catchUpWith(operation, parts.records);
    if (JSON.stringify(operation) !== told) yield { kind: 'state', operation };
    told = JSON.stringify(operation);
    if (isOver) return;
    const request = operation.awaitedRequest;
    if (request === null || origin === null) continue;
    if (awaited.request !== request) awaited = { request, since: systemClock.mono(), isOffered: false };
    const isDue = !awaited.isOffered && systemClock.mono() - awaited.since >= LIMITS.approvalMs;
    if (!isDue || requestView(parts.platform, request)?.phase !== 'open') continue;
    awaited.isOffered = true;
    yield { kind: 'sign', request, origin };
  }
}

/**
 * Waits until this node has applied the mesh log up to the operation's end, so that the client's next read shows its
 * effects. The node that ran it can report the end sooner. The outcome stands even if this node reaches no leader.
 */
async function catchUpWith({ id, revision }: OperationView, records: Records): Promise<void> {
  const knownRevision = records.get(id)?.revision ?? 0;
  if (knownRevision < revision) await records.sync().catch(ignoreFault);
}

/** Polls the node that runs an operation. While that node does not respond, returns this node's copy of the record. */
async function pollAnywhere(
  parts: Parts,
  seen: ParsedInputOf<Poll>,
  signal: AbortSignal,
  given: string | undefined,
): Promise<OutputOf<Poll>> {
  const { platform, records } = parts;
  const { members, rpc } = platform;
  if (records.get(seen.id) === undefined && given === undefined) await records.sync();
  const node = records.get(seen.id)?.progress.node ?? given;
  if (node === undefined) throw new Fault(errors.operationNotFound, `no operation has the id ${seen.id}`);
  if (node === members.self().aid || records.get(seen.id)?.own?.local !== undefined) return poll(parts, seen, signal);
  try {
    return await rpc.call(node, 'operations.poll', seen, { signal });
  } catch (error) {
    if (!isFault(error) || signal.aborted || records.get(seen.id) === undefined) throw error;
    await systemClock.sleep(UNREACHABLE_MS, { signal });
    const operation = viewOf(platform, parts.control.find(seen.id));
    return { operation, origin: null, events: [], cursor: seen.cursor };
  }
}
