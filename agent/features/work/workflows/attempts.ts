/**
 * Runs the attempts of workflow steps on this node. Each attempt is recorded on disk before it starts, so a repeated
 * request never starts it twice.
 */
import type { DatabaseSync } from 'node:sqlite';
import { Wakeup } from '#agent/platform/control/wakeup.ts';
import { touchesOfFile } from '#agent/features/storage/objects/public/reserved-files.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Millis } from '#core/time/time.ts';
import type { Authorizations, Permit } from './authorizations.ts';
import { runCall } from './call-step.ts';
import type { AttemptId, AttemptReport, AttemptRequest } from './contract.ts';
import type { Outcome } from './public/schemas.ts';
import { type Activity, isGranted, kindOf } from './public/definition.ts';
import type { MeshPermits } from './mesh-permits.ts';
import { isPortable, needsAdmin } from './methods.ts';
import { type Repository, subjectOf } from './repository.ts';
import { followRequest, requestApproval } from './run-request.ts';
import { finishTask, startTask } from './run-task.ts';
import type { StepGrants } from './step-grants.ts';

/**
 * The number of newest attempts whose records are kept even if their runs seem to have ended, because this node's copy
 * of the store can lag.
 */
const NEWEST_KEPT = 256;
const STOP_MS_MAX = 4_000;

interface Running {
  readonly stop: AbortController;
  readonly ended: Promise<void>;
}

const keyOf = ({ run, key, number }: AttemptId): string => `${run}/${key}/${String(number)}`;

export class Attempts {
  readonly #platform: Platform;
  readonly #database: DatabaseSync;
  readonly #authorizations: Authorizations;
  readonly #repositories: readonly Repository[];
  readonly #grants: StepGrants;
  readonly #meshPermits: MeshPermits;
  readonly #running = new Map<string, Running>();
  #started = 0;

  constructor(
    platform: Platform,
    database: DatabaseSync,
    authorizations: Authorizations,
    repositories: readonly Repository[],
    grants: StepGrants,
    meshPermits: MeshPermits,
  ) {
    this.#grants = grants;
    this.#meshPermits = meshPermits;
    this.#platform = platform;
    this.#database = database;
    this.#authorizations = authorizations;
    this.#repositories = repositories;
  }

  async attempt(request: AttemptRequest, from: string, waitMs: Millis): Promise<AttemptReport> {
    const id = keyOf(request);
    const known = this.#read(id);
    if (known?.outcome != null) return known;
    if (!this.#running.has(id)) {
      if (known === undefined) this.#insert(request, null);
      const stop = new AbortController();
      const work = (): Promise<Outcome> =>
        known === undefined
          ? this.#start(request, from, stop.signal)
          : this.#resume(request, known.handle, stop.signal);
      this.#running.set(id, { stop, ended: this.#supervise(request, stop, work) });
    }
    return this.#report(id, waitMs);
  }

  /** Returns the mesh's permit for a run, if it lets this node start this step without asking anybody. */
  async meshPermitFor(run: string, activity: Activity): Promise<Permit | undefined> {
    const permit = this.#meshPermits.ofRun(run);
    if (permit === undefined || !(await isPortable(this.#platform.features, activity))) return undefined;
    return !isGranted(activity) || this.#grants.isGrantedHere(permit, activity) ? permit : undefined;
  }

  stop(attempt: AttemptId): Promise<AttemptReport> {
    const id = keyOf(attempt);
    const known = this.#read(id);
    if (known === undefined) this.#insert(attempt, { error: 'it never started' });
    else if (known.outcome === null && !this.#running.has(id)) this.#end(id, this.#interrupted());
    this.#running.get(id)?.stop.abort();
    return this.#report(id, STOP_MS_MAX);
  }

  async #supervise(request: AttemptRequest, stop: AbortController, work: () => Promise<Outcome>): Promise<void> {
    const { run, key, number } = request;
    const { signal, log } = this.#platform;
    // The coordinator may have abandoned this attempt while this node was unreachable.
    const subscriptions = this.#repositories.map(({ steps }) =>
      steps.onChange(`${run}/${key}`, () => {
        if (steps.get(`${run}/${key}`)?.attempts[number - 1]?.endedAt != null) stop.abort();
      }),
    );
    const outcome = await work().catch((error: unknown): Outcome => ({ error: messageOf(error) }));
    for (const unsubscribe of subscriptions) unsubscribe();
    this.#running.delete(keyOf(request));
    try {
      if (!signal.aborted) this.#end(keyOf(request), outcome);
    } catch (error) {
      log('error', `the outcome of ${keyOf(request)} cannot be saved: ${messageOf(error)}`);
    }
  }

  async #start(request: AttemptRequest, from: string, stop: AbortSignal): Promise<Outcome> {
    const platform = this.#platform;
    const { features, members, settings, authority } = platform;
    const { aid, name } = members.self();
    const kind = kindOf(request.activity);
    const permit = (await needsAdmin(features, request.activity))
      ? (this.#authorizations.ofRun(request.run) ?? (await this.meshPermitFor(request.run, request.activity)))
      : undefined;
    const admin = permit && (await this.#authorizations.adminOf(request, permit));
    const isAuthorized = admin !== undefined;
    const principal =
      admin ??
      authority.ofAuthor(request.author, subjectOf(request.version), `workflow ${request.workflow ?? request.run}`);
    if (!isAuthorized && from !== aid && !settings.tasks)
      return { error: `${name} does not run tasks for others (\`tasks: false\` in its configuration)` };
    stop.throwIfAborted();
    if (kind === 'run' || kind === 'skill') {
      if (isGranted(request.activity) && !isAuthorized)
        return { error: `no admin submitted this step to ${name}; run or apply the file again as an admin` };
      // Checked before the task starts, because after a restart the agent stores the files with its own rights.
      platform.policy.check(
        principal,
        Object.values(request.activity.upload ?? {}).flatMap((file) => touchesOfFile(file)),
      );
      const { id, input } = await startTask(platform.as(principal), request, stop, (...claim) =>
        this.#grants.claimAt(...claim),
      );
      this.#setHandle(request, id);
      const outcome = await finishTask(platform.as(principal), id, request, stop, platform.api);
      const problem = outcome.error === undefined ? null : await input;
      return problem === null ? outcome : { error: problem };
    }
    if (kind === 'call') return runCall(platform, request, principal, stop);
    if (!isAuthorized && (kind !== 'action' || from !== aid))
      return { error: `no admin submitted this step to ${name}; run or apply the file again as an admin` };
    const requested = await requestApproval(platform, request, isAuthorized);
    this.#setHandle(request, requested.request);
    return followRequest(platform, requested, stop);
  }

  async #resume(request: AttemptRequest, handle: string | null, stop: AbortSignal): Promise<Outcome> {
    if (handle === null) return this.#interrupted();
    if ((request.activity.run ?? request.activity.skill) === undefined)
      return followRequest(this.#platform, { request: handle, skipped: [] }, stop);
    return finishTask(this.#platform, handle, request, stop).catch((error: unknown) => {
      if (isFault(error, ERROR_CODE.taskNotFound)) return this.#interrupted();
      throw error;
    });
  }

  #interrupted(): Outcome {
    return { error: `${this.#platform.members.self().name} restarted while the step ran`, interrupted: true };
  }

  async #report(id: string, waitMs: Millis): Promise<AttemptReport> {
    const { signal } = this.#platform;
    const wakeup = new Wakeup();
    void (this.#running.get(id)?.ended ?? Promise.resolve()).then(wakeup.wake);
    await wakeup.sleep(waitMs, signal);
    signal.throwIfAborted();
    return this.#read(id) ?? { handle: null, outcome: null };
  }

  #read(id: string): AttemptReport | undefined {
    const row = this.#database.prepare('SELECT handle, outcome FROM attempts WHERE id = ?').get(id);
    return (
      row && { handle: row['handle'] as string | null, outcome: JSON.parse(String(row['outcome'])) as Outcome | null }
    );
  }

  #insert(attempt: AttemptId, outcome: Outcome | null): void {
    if (this.#started % NEWEST_KEPT === 0) {
      const active = JSON.stringify(this.#repositories.flatMap((repository) => repository.active.keys()));
      this.#database
        .prepare(
          'DELETE FROM attempts WHERE rowid <= (SELECT max(rowid) FROM attempts) - ? AND run NOT IN (SELECT value FROM json_each(?))',
        )
        .run(NEWEST_KEPT, active);
    }
    this.#started += 1;
    this.#database
      .prepare('INSERT INTO attempts VALUES (?, ?, NULL, ?)')
      .run(keyOf(attempt), attempt.run, JSON.stringify(outcome));
  }

  #setHandle(attempt: AttemptId, handle: string): void {
    this.#database.prepare('UPDATE attempts SET handle = ? WHERE id = ?').run(handle, keyOf(attempt));
  }

  #end(id: string, outcome: Outcome): void {
    this.#database.prepare('UPDATE attempts SET outcome = ? WHERE id = ?').run(JSON.stringify(outcome), id);
  }
}
