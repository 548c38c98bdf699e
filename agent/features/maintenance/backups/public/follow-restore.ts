/** A client's side of a restore that a node runs, for the command and the page. */
import type { SentCall } from '#agent/api/client.ts';
import { startOperation } from '#agent/features/cluster/operations/public/client.ts';
import type { Api, ApiCaller, InputOf } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, faultFromReport, ignoreFault, isFault } from '#core/errors/fault.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import { readerOf } from './located.ts';
import { restoreKind } from './restore-kind.ts';
import { emptyReport, type RestoreEvent, type RestoreReport, type RestoreSummary } from './restore.ts';
import { DAMAGED, errors, isTargetFault } from '../storage/errors.ts';

const RECONNECT_MS = 2 * MINUTE;
/**
 * The error codes that end the following: the restore is gone, a request differs from the plan, or the signing browser
 * has left.
 */
const FINAL_ERRORS: readonly string[] = [
  ERROR_CODE.restoreUnfinished,
  ERROR_CODE.requestDiffersFromCommand,
  ERROR_CODE.pageOutOfDate,
];

const GOES_ON = {
  effect: 'The restore goes on while its node runs.',
  ...inTerminal('Follow it with `robonet backup restore --resume`, or end it with --cancel.'),
};

export interface Follower {
  readonly show: (kind: 'line' | 'note' | 'progress', text: string) => void;
  readonly sign: (request: string, origin: SentCall | undefined) => Promise<unknown>;
  /** Returns the signer of the whole restore. Without a signer, the client signs each request while it follows. */
  readonly signer: () => Promise<Signer | undefined>;
  /**
   * Returns a session token for the node. `isSigned` is true if the restore has the admin's signature, and so needs no
   * token of its own.
   */
  readonly session: (isSigned?: boolean) => Promise<string | undefined>;
  readonly signal: AbortSignal;
}

export interface Collected {
  plan?: { readonly id: string; readonly summary: RestoreSummary };
  readonly report: RestoreReport;
  /** The fault with which the restore ended. Null if it ended without an error, and undefined if it has not ended. */
  end?: Fault | null;
}

export async function collect(
  events: AsyncIterable<RestoreEvent>,
  show: Follower['show'],
  onRequest?: (request: string, operator: string | undefined) => Promise<void>,
): Promise<Collected> {
  const found: Collected = { report: emptyReport() };
  for await (const event of events) {
    if (event.kind === 'plan') found.plan = event;
    else if (event.kind === 'sign') await onRequest?.(event.request, event.operator);
    else if (event.kind === 'end') found.end = event.error === undefined ? null : faultFromReport(event.error);
    else if (event.kind !== 'report') show(event.kind, event.text);
    else
      for (const [field, rows] of Object.entries<unknown[]>(found.report))
        rows.push(...(event.part[field as keyof RestoreReport] ?? []));
  }
  return found;
}

export async function summaryOf(api: ApiCaller, job: { node: string; id: string }): Promise<RestoreSummary> {
  for await (const event of api.stream('backups.follow-restore', job)) if (event.kind === 'plan') return event.summary;
  throw new Fault(errors.restoreUnfinished, 'the node did not send the plan');
}

/** Starts the restore as a signed operation. Returns false if it was confirmed before, or there is no signer. */
async function startSigned(api: ApiCaller, { order, operators }: RestoreSummary, follower: Follower): Promise<boolean> {
  const signer = order && (await follower.signer());
  if (order === undefined || signer === undefined) return false;
  await startOperation(api, restoreKind, { ...order, operators }, {}, signer);
  return true;
}

/**
 * Starts or resumes a restore, follows it, and returns its report. Signs a request that adds an operator only if the
 * confirmed summary lists that operator.
 */
export async function runRestore(
  api: ApiCaller,
  job: { readonly node: string; readonly id: string },
  summary: RestoreSummary,
  follower: Follower,
): Promise<RestoreReport> {
  const { show, sign, session, signal } = follower;
  const onRequest = async (request: string, operator: string | undefined): Promise<void> => {
    const input = summary.operators.find(({ name }) => name === operator);
    if ((await api.call('request', { request })).phase === 'open')
      await sign(request, input && { method: 'approvals.add-operator', input });
  };
  const isSigned = await startSigned(api, summary, follower);
  if (!isSigned) await api.call('backups.start-restore', { ...job, session: await session(isSigned) });
  let failedSince: number | undefined;
  let found: Collected | undefined;
  let { node } = job;
  while (found?.end === undefined) {
    const startedAt = systemClock.mono();
    try {
      found = await collect(
        api.stream('backups.follow-restore', { ...job, node, session: await session(isSigned) }, { signal }),
        show,
        onRequest,
      );
      failedSince = undefined;
    } catch (error) {
      if (!isFault(error) || FINAL_ERRORS.includes(error.code)) throw error;
      const now = systemClock.mono();
      if (failedSince === undefined || now - startedAt > MINUTE) failedSince = now;
      const { exit, message } = error;
      if (signal.aborted) show('note', `${GOES_ON.effect} ${GOES_ON.next}`);
      if (signal.aborted || exit === EXIT.notPermitted || now - failedSince > RECONNECT_MS)
        throw new Fault(signal.aborted ? ERROR_CODE.interrupted : errors.restoreUnfinished, message, GOES_ON);
      show('progress', `waiting: ${message}`);
      await systemClock.sleep(SECOND / 2);
      // Another node may have taken the restore over.
      const open = await api.call('backups.restores', {}).catch(ignoreFault);
      node = open?.find(({ id }) => id === job.id)?.node ?? node;
    }
  }
  // The user sees the failure now, so its record is removed. It stays if the backup is damaged, or for --resume if the
  // backup is unreachable.
  const hasFailed = found.end !== null || found.report.failed.length > 0;
  const isDamaged =
    found.report.damaged.length > 0 || found.report.failed.some(({ error }) => error.startsWith(DAMAGED));
  if (hasFailed && !isDamaged && !isTargetFault(found.end))
    await api.call('backups.cancel-restore', { id: job.id }).catch(() => null);
  if (found.end !== null) throw found.end;
  return found.report;
}

export async function planOnNode(
  api: ApiCaller,
  { node: chosen, ...input }: Omit<InputOf<Api['backups.plan-restore']>, 'node'> & { node?: string | undefined },
): Promise<{ node: string; id: string; summary: RestoreSummary }> {
  const { from } = input.request;
  const node = chosen ?? readerOf(await api.call('backups.locate', { from }))?.aid;
  if (node === undefined) throw new Fault(errors.backupNotFound, `no online node can read ${from}`);
  const { plan, end } = await collect(api.stream('backups.plan-restore', { node, ...input }), () => undefined);
  if (plan === undefined || end !== null) throw end ?? new Fault(errors.restoreUnfinished, 'the node made no plan');
  return { node, ...plan };
}
