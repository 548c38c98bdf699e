/** Runs the scheduled commands of the apps on this node (docs/internals/containers.md). */
import type { Problem } from '#agent/platform/health/health.ts';
import { nextCronTime, whatIsDue } from '#agent/platform/time/cron.ts';
import { resolverOf } from '#agent/platform/workloads/container-arguments.ts';
import type { JobState } from '#agent/platform/workloads/containers.ts';
import { KeyedLock } from '#agent/platform/control/concurrency.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import { maskOf, partsOfValues } from '../public/values.ts';
import type { Parts } from '../cluster/parts.ts';
import { refused } from '../public/errors.ts';
import type { ExecOutput, ReplicaStatus, ScheduleStatus } from '../public/schemas.ts';
import type { ScheduleSpec, ServiceSpec } from '../public/spec.ts';
import { isGlobal } from '../public/versions.ts';
import type { Assignment } from '../records/records.ts';
import type { LocalReplicas } from '../replicas/local-replicas.ts';
import { scheduleProblems } from './problems.ts';
import { type RunRecord, RunRecords } from './run-records.ts';
import { strictCommand } from './shell-command.ts';

const TOLERANCES = { lateMsMax: 15 * MINUTE, clockSetBackMsMax: HOUR };
/** A run that has waited this long is a problem. */
const OVERDUE_MS = 2 * MINUTE;
/** A schedule with at most this interval does not make up for the times before its app arrived. */
const FREQUENT_MINUTES = 15;
const ERROR_LINES = 3;
const ERROR_CHARACTERS_MAX = 400;
const INTERRUPTED = 'it was interrupted, because the app or its node stopped';

/** One schedule of a replica on this node. */
interface Scheduled {
  readonly assignment: Assignment;
  readonly status: ReplicaStatus;
  readonly name: string;
  readonly spec: ScheduleSpec;
}

export class ScheduleRunner {
  readonly #parts: Parts;
  readonly #local: LocalReplicas;
  readonly #records: RunRecords;
  readonly #lock = new KeyedLock();
  /** By `keyOf`: why a run that is due has not started. */
  readonly #obstacles = new Map<string, string>();
  /** By `keyOf`: the jobs whose writes are being kept from the undo of an update. */
  readonly #guarded = new Set<string>();

  constructor(parts: Parts, local: LocalReplicas) {
    this.#parts = parts;
    this.#local = local;
    this.#records = new RunRecords(parts);
  }

  async round(): Promise<void> {
    const all = this.#scheduled();
    this.#records.keepOnly(all.map(({ assignment }) => assignment.name));
    const results = await Promise.allSettled(all.map((each) => this.#lock.run(keyOf(each), () => this.#advance(each))));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }

  publish(): Promise<void> {
    return this.#records.publish();
  }

  statusOf(app: string): ScheduleStatus[] {
    return this.#scheduled().flatMap((each) => (each.assignment.name === app ? (this.#statusOf(each) ?? []) : []));
  }

  problems(): readonly Problem[] {
    const byApp = Map.groupBy(this.#scheduled(), ({ assignment }) => assignment.name);
    return [...byApp].flatMap(([app, scheduled]) => {
      const statuses = scheduled.flatMap((each) => this.#statusOf(each) ?? []);
      return scheduleProblems(app, statuses, this.#parts.platform.members.self().name);
    });
  }

  /** Starts a command ahead of its time, and returns the time of that run, or null in a dry run. */
  startNow(app: string, name: string, isDryRun: boolean): Promise<number | null> {
    const scheduled = this.#find(app, name);
    return this.#lock.run(keyOf(scheduled), async () => {
      const record = await this.#observe(scheduled);
      const obstacle = obstacleOf(scheduled, record);
      if (obstacle !== undefined) throw refused(`${name} cannot start, because ${obstacle}`, 'Try again later.');
      if (isDryRun) return null;
      await this.#start(scheduled, record);
      return this.#records.get(app, name)?.served ?? null;
    });
  }

  /** Runs a command ahead of its time, and yields its end. The run goes on if the signal is aborted. */
  async *runNow(app: string, name: string, signal: AbortSignal): AsyncGenerator<ExecOutput> {
    const scheduled = this.#find(app, name);
    const observe = (): Promise<RunRecord> => this.#lock.run(keyOf(scheduled), () => this.#observe(scheduled));
    await this.startNow(app, name, false);
    let record = await observe();
    for (; record.isRunning; record = await observe()) await this.#parts.platform.clock.sleep(SECOND, { signal });
    const { failure, exitCode = 1 } = record.last ?? {};
    const text = failure === undefined ? `${name} has succeeded.\n` : `${name} has failed: ${failure}\n`;
    yield { stream: 'stderr', data: Buffer.from(text).toString('base64') };
    yield { code: failure === undefined ? 0 : exitCode };
  }

  #find(app: string, name: string): Scheduled {
    const scheduled = this.#scheduled().find((each) => each.assignment.name === app && each.name === name);
    if (scheduled !== undefined) return scheduled;
    throw refused(`${app} has no scheduled command ${name} on this node`, inTerminal(`See \`robonet app ps ${app}\`.`));
  }

  /** Of several replicas, only the first that is online runs the commands. Each node of a global app does. */
  #scheduled(): readonly Scheduled[] {
    const { nodes, platform } = this.#parts;
    const self = platform.members.self().aid;
    return this.#local.running().flatMap(({ assignment, status }) => {
      const { name: app, spec } = assignment;
      if (spec.schedules === undefined) return [];
      const first = nodes.replicasOf(app).find(({ node }) => node === self || nodes.isOnline(node));
      if (!isGlobal(spec) && first !== undefined && first.node !== self) return [];
      return Object.entries(spec.schedules).map(([name, each]) => ({ assignment, status, name, spec: each }));
    });
  }

  async #advance(scheduled: Scheduled): Promise<void> {
    const { spec } = scheduled;
    const record = await this.#observe(scheduled);
    const now = this.#now();
    const catchesUp = spec.skipsMissed !== true;
    const due = whatIsDue((after) => nextOf(spec, after), record.served, now, { ...TOLERANCES, catchesUp });
    const obstacle = due.kind === 'run' ? obstacleOf(scheduled, record) : undefined;
    if (obstacle === undefined) this.#obstacles.delete(keyOf(scheduled));
    else this.#obstacles.set(keyOf(scheduled), obstacle);
    if (record.isRunning) return;
    if (due.kind === 'rewind') this.#set(scheduled, { ...record, served: now });
    if (due.kind === 'missed') {
      const last = { at: due.at, failure: 'the app could not run it at that time' };
      this.#set(scheduled, { ...record, served: now, last });
    }
    if (due.kind === 'run' && obstacle === undefined) await this.#start(scheduled, record);
  }

  /** Returns the schedule's record, after noting the end of its job. */
  async #observe(scheduled: Scheduled): Promise<RunRecord> {
    const { assignment, name } = scheduled;
    const job = await this.#parts.platform.workloads.containers.inspectJob(assignment.name, name);
    let record = this.#recordOf(scheduled, job);
    if (job !== undefined && job.end === undefined) {
      record = { ...record, isRunning: true };
      this.#guard(scheduled);
    } else if (record.isRunning) {
      const { node } = record;
      const end = job?.at === record.served ? job.end : undefined;
      record = {
        ...record,
        isRunning: false,
        last: { at: record.served, node, ...this.#outcomeOf(end, assignment.spec) },
      };
    }
    this.#set(scheduled, record);
    return record;
  }

  #recordOf(scheduled: Scheduled, job: JobState | undefined): RunRecord {
    const { assignment, name, spec } = scheduled;
    const created = this.#parts.records.definitions.local.get(assignment.name)?.created;
    const present = this.#records.get(assignment.name, name);
    // A removed app keeps its replica until that has stopped.
    if (present !== undefined && created === undefined) return present;
    const identity = [created, spec.cron, spec.timezone].join();
    const known = present ?? this.#records.earlier(assignment.name, name);
    if (known?.identity === identity && (known === present || !isFrequent(spec))) return known;
    const earlier = known?.identity.split(',')[0] === String(created) ? known.last : undefined;
    // The later successes of a frequent schedule were not written.
    const last = known === present || earlier?.failure !== undefined || !isFrequent(spec) ? earlier : undefined;
    // The job of a frequent schedule is not recorded, and may be from an earlier agent.
    const isUnseen = job !== undefined && (job.end === undefined || job.at > (last?.at ?? 0));
    return { identity, served: isUnseen ? job.at : this.#now(), isRunning: isUnseen, ...(last && { last }) };
  }

  async #start(scheduled: Scheduled, record: RunRecord): Promise<void> {
    const { assignment, name, spec } = scheduled;
    const { workloads, redactor, members } = this.#parts.platform;
    const at = this.#now();
    // If the agent ends between these steps, the run counts as interrupted, and is not repeated.
    this.#set(scheduled, { ...record, served: at, isRunning: true, node: members.self().name });
    try {
      const resolve = resolverOf(await this.#local.admitCommand(assignment));
      const words = [spec.command].flat().map(resolve);
      const command = strictCommand(Array.isArray(spec.command) ? words : words.join());
      await workloads.containers.startJob(assignment.name, {
        name,
        at,
        container: spec.container,
        command,
        user: spec.user,
      });
      this.#guard(scheduled);
    } catch (error) {
      const last = { at, failure: `it could not start: ${redactor.mask(messageOf(error))}` };
      this.#set(scheduled, { ...record, served: at, last });
    }
  }

  /** Keeps an update that overlaps the job from being undone with the job's writes. */
  #guard(scheduled: Scheduled): void {
    const { assignment, name } = scheduled;
    const { workloads, clock, signal, log } = this.#parts.platform;
    const key = keyOf(scheduled);
    if (this.#guarded.has(key)) return;
    this.#guarded.add(key);
    async function* untilEnd(): AsyncGenerator<JobState> {
      for (; ; await clock.sleep(SECOND, { signal, ref: false })) {
        const job = await workloads.containers.inspectJob(assignment.name, name);
        if (job?.end !== undefined) yield job;
        if (job === undefined || job.end !== undefined) return;
      }
    }
    void Array.fromAsync(this.#local.whileKeepingData(assignment.name, untilEnd()))
      .catch((error: unknown) => log('debug', `the next round watches ${key} again: ${messageOf(error)}`))
      .finally(() => this.#guarded.delete(key));
  }

  #outcomeOf(end: JobState['end'], app: ServiceSpec): Omit<NonNullable<RunRecord['last']>, 'at'> {
    if (end === undefined || end.code === null) return { failure: INTERRUPTED };
    if (end.code === 0) return {};
    // Viewers read a failure, and alerts send it out of the mesh.
    const { redactor } = this.#parts.platform;
    const lines = maskOf(partsOfValues(app, redactor))(redactor.mask(end.output)).split('\n');
    const text = lines
      .map((line) => line.trim())
      .filter(Boolean)
      .slice(-ERROR_LINES)
      .join('; ');
    const code = `exit code ${String(end.code)}`;
    return { exitCode: end.code, failure: text === '' ? code : `${text.slice(-ERROR_CHARACTERS_MAX)} (${code})` };
  }

  #statusOf(scheduled: Scheduled): ScheduleStatus | undefined {
    const { assignment, name, spec } = scheduled;
    const record = this.#records.get(assignment.name, name);
    if (record === undefined) return undefined;
    const next = nextOf(spec, record.served);
    const overdue = this.#now() - next > OVERDUE_MS ? this.#obstacles.get(keyOf(scheduled)) : undefined;
    const runningSince = record.isRunning ? record.served : undefined;
    return { name, container: spec.container, next, runningSince, last: record.last, overdue };
  }

  #set({ assignment, name, spec }: Scheduled, record: RunRecord): void {
    if (record === this.#records.get(assignment.name, name)) return;
    this.#records.set(assignment.name, name, record, isFrequent(spec));
  }

  #now(): number {
    return Math.round(this.#parts.platform.clock.now().wall);
  }
}

const keyOf = ({ assignment, name }: Scheduled): string => `${assignment.name}/${name}`;

const nextOf = ({ cron, timezone }: ScheduleSpec, after: number): number =>
  nextCronTime(cron, after, timezone ?? systemTimeZone());

/** Whether the schedule repeats at least every `FREQUENT_MINUTES`, around the clock. */
function isFrequent({ cron }: ScheduleSpec): boolean {
  const match = /^\*(?:\/(\d+))?(?:\s+\*){4}$/.exec(cron.trim());
  return match !== null && Number(match[1] ?? 1) <= FREQUENT_MINUTES;
}

/** Returns why a run cannot start now, or undefined if it can. */
function obstacleOf({ status, spec: { container } }: Scheduled, { isRunning, served }: RunRecord): string | undefined {
  if (isRunning) return `its run of ${formatTimestamp(served)} has not ended`;
  if (status.stopped?.includes(container) === true) return `the container ${container} is stopped`;
  if (status.isUpdating === true || status.state === 'stopping') return 'the app is being updated or stopped';
  if (status.state === 'starting') return 'the app is starting';
  const state = status.containers?.find(({ name }) => name === container)?.state;
  const isUp = state === 'running' || state === 'healthy' || state === 'unhealthy';
  return isUp ? undefined : `the container ${container} does not run`;
}
