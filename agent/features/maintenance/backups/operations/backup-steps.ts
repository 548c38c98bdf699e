/** The steps of the operations that write a backup. A repeated run resumes what an interrupted one has copied. */
import * as z from 'zod';
import type { Next } from '#agent/platform/contract/operation.ts';
import type { OperationSteps, StepContext } from '#agent/platform/feature.ts';
import { isTransient } from '#agent/platform/operations/rules.ts';
import { type Advice, adviceOf, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, faultFromReport, ignoreFault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import type { BackupReport } from '../worker/backup-job.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import type { Destination } from '../model/schemas.ts';
import {
  scheduledRun,
  type ScheduledRunInput,
  type ScheduledRunResult,
  scheduledRunResult,
  singleRun,
  type SingleRunInput,
} from '../public/backup-kinds.ts';
import { runWorker, type WorkerSpec } from '../worker/start-worker.ts';
import { isRemoteAddress } from '../storage/address.ts';
import { errors } from '../storage/errors.ts';
import { LEASE_MS } from '../target/target-lock.ts';
import type { BackupTask } from '../worker/worker-protocol.ts';

/** Time for a cancelled run to release its folder. */
const UNLOCK_MS = 5 * SECOND;
/** The length of one part of a report. Even with every character escaped, a part fits into one event. */
const PART_CHARACTERS = 8_000;
/** The most rows of each list in an operation's result, which may have at most 16 KiB. */
const RESULT_ROWS_MAX = 25;
const RESULT_TEXT_MAX = 200;

type Context = Pick<StepContext, 'platform' | 'principal' | 'signal' | 'emit'>;

function failed(cause: string, next?: Advice): Fault {
  return new Fault(errors.backupFailed, cause, { next });
}

/** Returns the step that copies, or `done` once the checkpoint holds a result. */
function nextStep(target: string, result: unknown): Next<'copy'> {
  return result === undefined ? { kind: 'step', step: 'copy', text: `copying to ${target}` } : { kind: 'done', result };
}

async function runOnce(task: BackupTask, owner: WorkerSpec['owner'], context: Context): Promise<BackupReport> {
  const { platform, principal, signal, emit } = context;
  const outcome: { report?: BackupReport; fault?: Fault } = {};
  const spec = { name: task.input.target, task, by: () => principal, owner, timeoutMs: LIMITS.runMsMax, signal };
  const exit = await runWorker(platform, spec, (event) => {
    if (event.kind === 'backed-up') outcome.report = event.report;
    else if (event.kind === 'end' && event.error !== undefined) outcome.fault = faultFromReport(event.error);
    else if ('text' in event) emit(event);
  });
  signal.throwIfAborted();
  if (outcome.report !== undefined) return outcome.report;
  throw outcome.fault ?? failed(`its process ${exit}`);
}

/**
 * Runs the backup in a worker, and retries once if the target is locked. Reports a transient fault as final, because
 * the operation runner would retry at once, and each run reads much data.
 */
async function copy(task: BackupTask, owner: WorkerSpec['owner'], context: Context): Promise<BackupReport> {
  const { platform, signal, emit } = context;
  try {
    return await runOnce(task, owner, context).catch(async (error: unknown) => {
      if (!isFault(error, ERROR_CODE.backupFolderBusy)) throw error;
      // The lock may belong to this run's own process from before a power cut.
      emit({ kind: 'note', text: `${error.message}; waiting` });
      await platform.clock.sleep(isRemoteAddress(task.input.target, true) ? LEASE_MS : UNLOCK_MS, { signal });
      return runOnce(task, owner, context);
    });
  } catch (error) {
    signal.throwIfAborted();
    throw isFault(error) && !isTransient(error) ? error : failed(messageOf(error), isFault(error) ? error : undefined);
  }
}

/** The checkpoint of a scheduled run: its result or, until there is one, the time of the last good run before it. */
type ScheduledCheckpoint = number | ScheduledRunResult;

async function runSchedule(context: StepContext<ScheduledRunInput, ScheduledCheckpoint>): Promise<void> {
  const { path, isDue, drill } = context.input;
  const { platform, registry, scheduler, restores } = await context.platform.use('backups');
  const schedule = scheduler.ownSchedule(path);
  if (restores.isReading(path)) throw new Fault(errors.backupFolderBusy, `a restore is reading ${path}`);
  const { systemDisk, excludes = [], bytesPerSecond, author } = schedule;
  const settings = {
    systemDisk,
    include: undefined,
    excludes,
    keep: undefined,
    verifiesAll: false,
    allowsShrink: false,
  };
  const input = { ...settings, target: path, isScheduled: true, isDue, drill };
  const owner = { kind: author.kind, name: author.name, via: 'scheduled backup' };
  const principal = platform.authority.ofAgent('backups');
  const { checkpoint: previousAt } = context;
  const isRepeated = typeof previousAt === 'number';
  // After a restart, this node's copy of the key-value store may lack the record.
  if (isRepeated) await platform.store.get('').catch(ignoreFault);
  const before = registry.find(schedule);
  const good = before?.lastFailure === null ? before.lastGood : null;
  // The run was interrupted after it had recorded its success for `status`, so it must not fail any more.
  if (isRepeated && !drill && good !== null && good.at > previousAt) return context.save(resultOf(good, undefined));
  if (!isRepeated) await context.save(before?.lastGood?.at ?? 0);
  const hasRecorded = (field: 'lastGood' | 'lastFailure'): boolean => {
    const at = registry.find(schedule)?.[field]?.at;
    return at !== undefined && at !== before?.[field]?.at;
  };

  const { drills, unrecorded } = await copy({ kind: 'backup', input, bytesPerSecond }, owner, {
    ...context,
    principal,
  }).catch(async (error: unknown) => {
    if (
      isFault(error) &&
      error.code !== ERROR_CODE.backupFolderBusy &&
      !context.signal.aborted &&
      !hasRecorded('lastFailure')
    ) {
      const failure = { cause: error.message, ...adviceOf(error) };
      await registry.record(schedule, { failure }, true, principal).catch(ignoreFault);
    }
    throw error;
  });
  const { lastGood, lastFailure } = registry.find(schedule) ?? {};
  if (lastFailure != null && hasRecorded('lastFailure')) throw failed(lastFailure.cause, lastFailure);
  // The schedule then repeats the run, so that `status` gets a result.
  if (lastGood == null || !hasRecorded('lastGood')) throw failed('its result could not be recorded');
  await context.save({ ...resultOf(lastGood, drills), ...(unrecorded !== undefined && { unrecorded }) });
}

function resultOf(lastGood: NonNullable<Destination['lastGood']>, drills: BackupReport['drills']): ScheduledRunResult {
  const shorten = (text: string): string => text.slice(0, RESULT_TEXT_MAX);
  return {
    omitted: (lastGood.omitted ?? []).slice(0, RESULT_ROWS_MAX).map(shorten),
    lacksData:
      lastGood.lacksSecrets === true || [...(lastGood.partialApps ?? []), ...(lastGood.undecided ?? [])].length > 0,
    drills: drills
      ?.toSorted((a, b) => Number(a.ok) - Number(b.ok))
      .slice(0, RESULT_ROWS_MAX)
      .map((each) => ({ ...each, text: shorten(each.text) })),
  };
}

export const scheduledRunSteps: OperationSteps<ScheduledRunInput, unknown, 'copy', ScheduledCheckpoint> = {
  kind: scheduledRun,
  checkpoint: z.union([z.number(), scheduledRunResult]),
  observe: ({ checkpoint }) => (typeof checkpoint === 'number' ? undefined : checkpoint),
  nextStep: ({ path }, result) => nextStep(path, result),
  perform: (_, context) => runSchedule(context),
};

async function runSingle(context: StepContext<SingleRunInput, true>): Promise<void> {
  const { platform, principal, emit } = context;
  const {
    target,
    credentials: sealed,
    bytesPerSecond,
    keep,
    include,
    excludes,
    verifiesAll,
    allowsShrink,
  } = context.input;
  // rclone runs as root, and its options can name programs. Another node could have changed an unsigned input.
  const isFromAdmin = principal.operation !== undefined || principal.node === platform.members.self().aid;
  if (!isFromAdmin || (platform.node.policy().admins ?? 1) > 1)
    throw new Fault(ERROR_CODE.operatorNotPermitted, 'this node uses such credentials only with an approved schedule', {
      next: inTerminal('Add --every to schedule the backup.'),
    });
  const credentials = (await platform.use('secrets')).open(target, sealed);
  if (credentials === undefined) throw failed('its credentials are sealed to another node');
  const settings = { keep, include, excludes, verifiesAll, allowsShrink };
  const input = { ...settings, target, systemDisk: false, isScheduled: false, isDue: false, drill: false };
  const report = await copy({ kind: 'backup', input, bytesPerSecond, credentials }, undefined, context);
  const json = JSON.stringify(report);
  const count = Math.ceil(json.length / PART_CHARACTERS);
  for (let index = 0; index < count; index += 1) {
    const text = json.slice(index * PART_CHARACTERS, (index + 1) * PART_CHARACTERS);
    emit({ kind: 'data', data: { index, count, text } });
  }
  if (!report.isGood) throw failed(report.findings.at(-1) ?? 'the backup is incomplete');
  await context.save(true);
}

export const singleRunSteps: OperationSteps<SingleRunInput, unknown, 'copy', true> = {
  kind: singleRun,
  checkpoint: z.literal(true),
  observe: ({ checkpoint }) => checkpoint,
  nextStep: ({ target }, result) => nextStep(target, result),
  perform: (_, context) => runSingle(context),
};
