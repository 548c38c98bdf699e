/** Plans, starts and follows a restore on the node that runs it. */
import { randomUUID } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { parseRecoveryFile, recoveryLines } from '#agent/features/storage/objects/public/recovery-file.ts';
import type { Call } from '#agent/platform/contract/operation.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Followed, OperationView } from '#agent/platform/operations/view.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { backupKeyOf } from '../records/inheritance.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import type { Parts } from './parts.ts';
import { describeRestore, type RestoreEvent, type RestoreRequest } from '../public/restore.ts';
import { restoreKind } from '../public/restore-kind.ts';
import type { Plan } from './restore-plans.ts';
import { runWorker } from '../worker/start-worker.ts';
import { isRemoteAddress } from '../storage/address.ts';
import { errors } from '../storage/errors.ts';
import type { WorkerEvent } from '../worker/worker-protocol.ts';

/** How long one request follows a restore. The client then repeats the request with a new session token. */
const FOLLOW_MS = 5 * MINUTE;
/** The output lines that a client has already received. */
const delivered = new WeakSet<Followed>();

interface Wanted {
  readonly request: RestoreRequest;
  /** The text of a recovery key. Its secrets key is used for the plan, and not kept. */
  readonly key?: string | undefined;
  readonly verifies: boolean;
}

export async function* planRestoreHere(
  { platform, plans }: Parts,
  { request, key: given, verifies }: Wanted,
  by: Principal,
  signal: AbortSignal,
): AsyncGenerator<RestoreEvent> {
  const { members, node } = platform;
  const file = parseRecoveryFile(given ?? (await backupKeyOf(platform)), 'the key');
  const credentials = file.targets[request.from];
  // rclone runs as root, and its options can name programs.
  const isOwnAdmin = by.node === members.self().aid && (node.policy().admins ?? 1) <= 1;
  const keys = { ...file, targets: credentials !== undefined && isOwnAdmin ? { [request.from]: credentials } : {} };
  const events = new PassThrough({ objectMode: true });
  const onEvent = (event: WorkerEvent): void => {
    if (event.kind !== 'pinned') return void events.write(event);
    const id = randomUUID();
    const key = recoveryLines({ ...keys, secretsKeys: [] }).join('\n');
    const nodes = members
      .online()
      .filter(({ capabilities }) => capabilities?.sleeps !== true)
      .map(({ aid }) => aid);
    const salt = isRemoteAddress(request.from, true) ? randomUUID() : undefined;
    const plan = plans.add({ id, salt, request, key, plan: event.plan, nodes, applied: [], attempts: 0 });
    events.write({ kind: 'plan', id, summary: { ...event.plan.summary, order: plans.orderOf(plan) } });
  };
  const task = { kind: 'restore', request, key: recoveryLines(keys).join('\n'), verifies } as const;
  const spec = { name: describeRestore(request), task, by: () => by, timeoutMs: LIMITS.restoreMsMax, signal };
  runWorker(platform, spec, onEvent).then(
    () => events.end(),
    (error: Error) => events.destroy(error),
  );
  yield* events;
}

/** Starts a planned restore without an admin's signature, or resumes it if it has stopped. */
export async function startRestoreHere(
  { operations, plans, restores }: Parts,
  id: string,
  by: Principal,
): Promise<void> {
  const plan = plans.find(id);
  const open = restores.find(id);
  plan.follower = by;
  const start = (): Promise<unknown> => operations.start({ kind: restoreKind.name, input: plans.orderOf(plan) }, by);
  if (open?.operation === undefined) {
    if (plan.operation === undefined && plan.hasEnded !== true) await start();
    return;
  }
  // If the operation's author is no longer an admin, the caller takes it over.
  await operations
    .resume(open.operation.id)
    .catch((error: unknown) => (isFault(error, ERROR_CODE.operationNotAuthorized) ? start() : Promise.reject(error)));
}

/** Yields the events of a restore, beginning with the plan and the lines that no client has received. */
export async function* followRestoreHere(
  { platform, operations, plans, restores }: Parts,
  id: string,
  by: Principal,
  signal: AbortSignal,
): AsyncGenerator<RestoreEvent> {
  const open = restores.find(id);
  // This node has just taken the restore over, and has not loaded its plan yet.
  if (open?.operation?.state === 'running' && !plans.has(id)) return platform.clock.sleep(SECOND, { signal });
  const plan = plans.find(id);
  const operation = open?.operation?.id ?? plan.operation;
  const isUnconfirmed = open === undefined && operation === undefined && plan.hasEnded !== true;
  const summary = { ...plan.stored.plan.summary, ...(isUnconfirmed && { order: plans.orderOf(plan) }) };
  plan.follower = by;
  yield { kind: 'plan', id, summary };
  if (operation === undefined) {
    if (plan.hasEnded === true) yield stopped('the restore was cancelled');
    else await platform.clock.sleep(SECOND, { signal });
    return;
  }
  const renewal = new AbortController();
  const timer = platform.clock.after(FOLLOW_MS, () => renewal.abort());
  try {
    for await (const item of operations.follow(operation, AbortSignal.any([signal, renewal.signal])))
      yield* eventsOf(item, plan);
  } catch (error) {
    if (!renewal.signal.aborted) throw error;
  } finally {
    clearTimeout(timer);
  }
}

function eventsOf(item: Followed, plan: Plan): readonly RestoreEvent[] {
  if (item.kind === 'state') return resultOf(item.operation, plan);
  if (item.kind === 'sign') return [toSign(item)];
  if (item.kind === 'data') return [toSign(item.data as { request: string; origin: Call })];
  if (delivered.has(item)) return [];
  delivered.add(item);
  return [{ kind: item.kind, text: item.text ?? '' }];
}

function toSign({ request, origin }: { readonly request: string; readonly origin: Call }): RestoreEvent {
  const operator = origin.method === 'approvals.add-operator' ? String(origin.input['name']) : undefined;
  return { kind: 'sign', request, operator };
}

function resultOf({ state, error }: OperationView, { result }: Plan): readonly RestoreEvent[] {
  if (state === 'running') return [];
  if (state === 'cancelled') return [stopped('the restore was cancelled')];
  return result ?? [state === 'done' ? { kind: 'end' } : stopped(error?.message ?? '')];
}

function stopped(why: string): RestoreEvent {
  return { kind: 'end', error: { ...errorReport(new Fault(errors.restoreUnfinished, why)) } };
}
