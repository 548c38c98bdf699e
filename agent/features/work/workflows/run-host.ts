/** Connects the executor of one run to the mesh. */
import { once } from 'node:events';
import type { Gathered } from './public/plans/findings.ts';
import { POOL_LIMITS } from '#agent/features/work/pools/public/limits.ts';
import { Wakeup } from '#agent/platform/control/wakeup.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Millis } from '#core/time/time.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import type { Outcome } from './public/schemas.ts';
import { kindOf } from './public/definition.ts';
import type { Dispatcher } from './dispatcher.ts';
import type { Host, Result, Work } from './public/executor.ts';
import { Journal, type Term } from './journal.ts';
import { whyTargetsChanged } from './meant.ts';
import type { RunRecord, ScheduleRecord, StepRecord, StoredValue } from './public/records.ts';
import { subjectOf } from './repository.ts';
import { runQuery } from './run-query.ts';
import { isScheduleName } from './public/schedule-draft.ts';
import { loadJson, storeText } from './stored-values.ts';
import { setWallTimer } from './timers.ts';
import { isTimed, nextAfter } from './public/timing.ts';

const NOTIFICATION_CHARACTERS_MAX = 1_000;
const STOP_MS_MAX = 5_000;

export interface HostContext {
  readonly platform: Platform;
  readonly term: Term;
  readonly dispatcher: Dispatcher;
  /** The answers of each schedule's last query, by workflow name. */
  readonly answers: Map<string, Gathered>;
}

export class RunHost implements Host {
  readonly signal: AbortSignal;
  readonly #context: HostContext;
  readonly #run: RunRecord;
  readonly #journal: Journal;

  constructor(context: HostContext, run: RunRecord) {
    this.signal = context.term.signal;
    this.#context = context;
    this.#run = run;
    this.#journal = new Journal(context.term, run.id);
  }

  now(): Millis {
    return Math.round(this.#context.platform.clock.now().wall);
  }

  setTimer(delayMs: Millis, callback: () => void): () => void {
    return setWallTimer(this.#context.platform.clock, delayMs, callback);
  }

  save(key: string, record: StepRecord): Promise<void> {
    return this.#journal.save(key, record);
  }

  saveLater(key: string, record: StepRecord): void {
    this.#journal.saveLater(key, record);
  }

  forget(key: string): void {
    this.#journal.forget(key);
  }

  store(value: unknown): Promise<StoredValue> {
    return storeText(this.#context.platform.api, JSON.stringify(value));
  }

  load(stored: StoredValue): Promise<unknown> {
    return loadJson(this.#context.platform.api, stored);
  }

  async perform(work: Work): Promise<Result> {
    const { dispatcher, answers } = this.#context;
    const { author, version, workflow } = this.#run;
    const platform = this.#context.platform.as(
      this.#context.platform.authority.ofAuthor(author, subjectOf(version), `workflow ${workflow}`),
    );
    const kind = kindOf(work.activity);
    const schedule = this.#schedule(work);
    if (kind === 'pool') return this.#runJob(work);
    if (kind === 'approval') return this.#awaitDecision(work);
    if (kind === 'notify') return this.#notify(work, schedule);
    if (kind === 'sleep') {
      // The executor ends a `sleep` step at its deadline.
      await once(work.signal, 'abort');
      throw new Error('interrupted');
    }
    if (kind === 'query') {
      const { gathered, ...outcome } = await runQuery(platform, work.activity, work.signal);
      if (schedule !== undefined) answers.set(this.#run.workflow, gathered);
      return outcome;
    }
    const reason =
      schedule === undefined
        ? `workflow ${this.#run.workflow}, run ${this.#run.id}, step ${work.key}`
        : `schedule ${schedule.id.slice(0, 8)}: ${schedule.sentence}`;
    return dispatcher.perform(
      this.#run,
      work,
      Buffer.from(reason).toString('utf8', 0, APPROVAL_LIMITS.reasonBytesMax - 2),
      this.#nextRunAt(),
    );
  }

  /** Returns the first time after this run's start at which the saved workflow is due, or Infinity. */
  #nextRunAt(): Millis {
    const { repository } = this.#context.term;
    const saved = repository.saved.get(this.#run.workflow);
    if (saved === undefined) return Infinity;
    const timed = (repository.definition(saved.version).triggers ?? []).filter(isTimed);
    return Math.min(...timed.map((trigger) => nextAfter(trigger, this.#run.startedAt, saved.zone)));
  }

  async stop(work: Work): Promise<Outcome | undefined> {
    const { pool } = work.activity;
    if (pool === undefined) return this.#context.dispatcher.stop(this.#run, work);
    try {
      const pools = await this.#context.platform.use('pools');
      if ((await pools.cancel(pool, [this.#jobId(work)])) > 0) return undefined;
      const job = await pools.wait(pool, this.#jobId(work), AbortSignal.timeout(STOP_MS_MAX)).catch(() => undefined); // never submitted
      return job?.state === 'succeeded' ? { output: job.output } : undefined;
    } catch (error) {
      return { error: `its job could not be cancelled: ${messageOf(error)}` };
    }
  }

  /**
   * Returns the schedule that this run belongs to, or undefined for an ordinary workflow. Before an attempt has
   * started, throws if the schedule was removed or its node names now refer to other machines.
   */
  #schedule({ attempts, activity }: Work): ScheduleRecord | undefined {
    if (!isScheduleName(this.#run.workflow)) return undefined;
    const schedule = this.#context.term.repository.saved.get(this.#run.workflow)?.schedule;
    if (attempts().at(-1)?.nodeId != null) return schedule;
    if (schedule === undefined) throw new Error('the schedule was removed');
    const problem =
      activity.notify === undefined
        ? whyTargetsChanged(schedule.meant, this.#context.platform.node.status())
        : undefined;
    if (problem !== undefined) throw new Error(problem);
    return schedule;
  }

  /** Runs a `pool` step as a job. The pool runs one job for each id, so a new coordinator finds the same job. */
  async #runJob(work: Work): Promise<Result> {
    const { activity, signal, timeoutMs, annotate } = work;
    const pools = await this.#context.platform.use('pools');
    const options = {
      retries: 0,
      timeoutMs: Math.min(timeoutMs, POOL_LIMITS.timeoutMsMax),
      owner: `workflow ${this.#run.workflow}`.slice(0, 64),
      signal,
    };
    const { state, output, worker, failures } = await pools.run(
      activity.pool ?? '',
      { id: this.#jobId(work), input: activity.with ?? null },
      options,
    );
    annotate({ node: worker ?? null });
    return state === 'succeeded'
      ? { output: typeof output === 'string' ? output.replace(/[\r\n]+$/, '') : output }
      : { error: failures?.at(-1)?.reason ?? `its job was ${state}` };
  }

  #jobId({ key, number }: Work): string {
    return `${this.#run.id}/${key}/${String(number)}`;
  }

  async #awaitDecision({ key, activity, signal, update }: Work): Promise<Result> {
    const { decisions } = this.#context.term.repository;
    const id = `${this.#run.id}/${key}`;
    const question = activity.approval?.slice(0, NOTIFICATION_CHARACTERS_MAX) ?? '';
    // A decision that was made while there was no coordinator counts, even if the timeout has passed since.
    if (decisions.get(id) === undefined) {
      await update({ state: 'waiting', note: 'needs approval', question });
      void this.#send(`${question} Answer with: robonet workflow approve ${this.#run.id} '${key}'`, id);
    }
    const wakeup = new Wakeup();
    const unsubscribe = decisions.onChange(id, wakeup.wake);
    try {
      for (;;) {
        signal.throwIfAborted();
        const { approved, by } = decisions.get(id) ?? {};
        if (by !== undefined)
          return { output: { approved, by }, ...(approved !== true && { error: `rejected by ${by}` }) };
        await wakeup.sleep(60_000, signal);
      }
    } finally {
      unsubscribe();
    }
  }

  /** Runs a `notify` step. A schedule sends no new message while its last one is still shown. */
  async #notify({ activity, key }: Work, schedule: ScheduleRecord | undefined): Promise<Result> {
    const { notify = '' } = activity;
    if (schedule !== undefined && this.#context.term.repository.status.get(this.#run.workflow)?.told != null)
      return { output: notify };
    const error = await this.#send(
      schedule === undefined ? notify : `"${schedule.sentence}": ${notify}`,
      `${this.#run.id}/${key}`,
    );
    return error === undefined ? { output: notify } : { error };
  }

  #send(text: string, key: string): Promise<string | undefined> {
    return notifyOwner(this.#context.platform, this.#run.workflow, text, key);
  }
}

/**
 * Sends the owner a notification, at most once for each `key`. Resolves with the reason if that fails, otherwise with
 * undefined.
 */
export function notifyOwner({ api }: Platform, source: string, text: string, key: string): Promise<string | undefined> {
  return api
    .call('alerts.notify', { source, summary: text.slice(0, NOTIFICATION_CHARACTERS_MAX), severity: 'warning', key })
    .then(() => undefined, messageOf);
}
