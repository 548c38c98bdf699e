/**
 * The restores that this node runs. Each has a replicated record, which reports it and whose removal cancels it, and a
 * private one, which alone gives it rights.
 */
import { randomUUID } from 'node:crypto';
import { PassThrough } from 'node:stream';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import type { Envelope } from '#agent/lib/secrets/schemas.ts';
import { parseRecoveryFile, recoveryLines } from '#agent/features/storage/objects/public/recovery-file.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { backupKeyOf } from './inheritance.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';
import type { Registry } from './registry.ts';
import { failureIn, RestoreJob, runRestoreWorker, stopped, type StoredJob } from './restore-job.ts';
import {
  describeRestore,
  type RestoreEvent,
  type RestoreOperation,
  type RestoreRequest,
  subjectOf,
} from './public/restore.ts';
import { errors } from './storage/errors.ts';

const LABEL = 'restores';
/** A client then asks again, with a new session token. */
const FOLLOW_MS = 5 * MINUTE;

const operationKey = (request: RestoreRequest): string => subjectOf(request) ?? '*';

export class RestoreRunner {
  readonly #platform: Platform;
  readonly #registry: Registry;
  readonly #file: StateFile;
  /** By id. Those that are planned or have ended are only in memory. */
  readonly #jobs = new Map<string, RestoreJob>();
  readonly #stored = new Set<RestoreJob>();

  constructor(platform: Platform, registry: Registry, secrets: Secrets) {
    this.#platform = platform;
    this.#registry = registry;
    this.#file = platform.state.file({ name: 'restores.json', isCache: true });
    const { value = [] } = this.#file.readJson(
      (sealed) => JSON.parse(secrets.open(LABEL, sealed as Envelope) ?? '[]') as StoredJob[],
    );
    for (const stored of value) {
      const job = new RestoreJob(platform, stored);
      this.#jobs.set(stored.id, job);
      this.#stored.add(job);
    }
  }

  /** The secrets key is used for the plan, and not kept. */
  async *plan(
    request: RestoreRequest,
    given: string | undefined,
    verifies: boolean,
    by: Principal,
    signal: AbortSignal,
  ): AsyncGenerator<RestoreEvent> {
    const platform = this.#platform;
    const file = parseRecoveryFile(given ?? (await backupKeyOf(platform)), 'the key');
    const credentials = file.targets[request.from];
    // rclone runs as root, and its options can name programs.
    const isOwnAdmin = by.node === platform.members.self().aid && (platform.node.policy().admins ?? 1) <= 1;
    const keys = { ...file, targets: credentials !== undefined && isOwnAdmin ? { [request.from]: credentials } : {} };
    const events = new PassThrough({ objectMode: true });
    const input = { request, key: recoveryLines(keys).join('\n'), verifies };
    runRestoreWorker(
      platform,
      input,
      () => by,
      signal,
      (event) => {
        if (event.kind !== 'pinned') return void events.write(event);
        const id = randomUUID();
        const key = recoveryLines({ ...keys, secretsKeys: [] }).join('\n');
        const nodes = platform.members
          .online()
          .filter(({ capabilities }) => capabilities?.sleeps !== true)
          .map(({ aid }) => aid);
        this.#remember(
          new RestoreJob(platform, {
            id,
            request,
            key,
            plan: event.plan,
            applied: [],
            nodes,
            lastImport: undefined,
            attempts: 0,
            by,
          }),
        );
        events.write({ kind: 'plan', id, summary: event.plan.summary });
      },
    ).then(
      () => events.end(),
      (error: Error) => events.destroy(error),
    );
    yield* events;
  }

  /** Also resumes one that has stopped. */
  async start(id: string, by: Principal): Promise<void> {
    const job = this.#find(id);
    const { request } = job.stored;
    const key = operationKey(request);
    if (job.running !== undefined || (job.result !== undefined && !this.#stored.has(job))) return;
    const { operations } = this.#registry;
    const { entries } = await operations.list('');
    const rival = entries.find(
      (each) =>
        each.value.id !== id && this.#registry.isRunning(each.value) && (key === '*' || [key, '*'].includes(each.key)),
    );
    if (rival !== undefined)
      throw new Fault(errors['RN-BACKUP-003'], `${describeRestore(rival.value.request)} is under way`, {
        next: 'Follow it with `robonet backup restore --resume`, or end it with --cancel.',
      });
    if (!this.#stored.has(job)) job.stored.lastImport = await job.lastImport();
    Object.assign(job.stored, { by, attempts: 0 });
    const save = await this.#saver();
    const { members, clock } = this.#platform;
    const operation = { id, node: members.self().aid, request, startedAt: clock.wall(), failure: null };
    await operations.put(key, operation, { ifRevision: entries.find((each) => each.key === key)?.revision ?? 0 });
    job.result = undefined;
    this.#stored.add(job);
    save();
    await this.check();
  }

  follow(id: string, by: Principal, signal: AbortSignal): AsyncIterable<RestoreEvent> {
    const job = this.#find(id);
    if (by.key !== undefined && by.key === job.stored.by.key) job.stored.by = by;
    return job.follow(FOLLOW_MS, signal);
  }

  /** Resumes what was interrupted, and stops what was cancelled. Without a quorum it does nothing. */
  async check(): Promise<void> {
    const { members, authority, health } = this.#platform;
    const isLost = ({ id, node, failure }: RestoreOperation): boolean =>
      node === members.self().aid && failure === null && !this.#jobs.has(id);
    const jobs = [...this.#stored];
    if (jobs.length === 0 && !this.#registry.restores().some(isLost)) return;
    const listing = await this.#registry.operations
      .list('')
      .catch((error: unknown) => (isFault(error) ? undefined : Promise.reject(error)));
    if (listing === undefined) return;
    const operations = listing.entries.map(({ value }) => value);
    for (const operation of operations.filter(isLost))
      await this.#record(operation, 'its plan was lost; restore again');
    for (const job of jobs.filter((each) => this.#stored.has(each))) {
      const { id, by } = job.stored;
      const operation = operations.find((each) => each.id === id);
      const hasRights = by.kind === 'agent' || authority.actsAsAdmin(by);
      if (operation === undefined || !hasRights) job.running?.abort();
      if (job.running !== undefined) continue;
      if (operation === undefined) await this.#forget(job);
      else if (operation.failure !== null) job.result ??= stopped(operation.failure);
      else if (job.result === undefined)
        void health
          .loop('restoring a backup', { roundMsMax: LIMITS.restoreMsMax })
          .run(() => this.#run(job, operation));
    }
  }

  async #run(job: RestoreJob, operation: RestoreOperation): Promise<void> {
    const platform = this.#platform;
    job.running = new AbortController();
    const signal = AbortSignal.any([job.running.signal, platform.signal]);
    try {
      const save = await this.#saver();
      let result: RestoreEvent[] | undefined;
      while (result === undefined) {
        signal.throwIfAborted();
        const obstacle = this.#obstacle(job.stored, operation);
        result = obstacle === undefined ? await job.attempt(save, signal) : stopped(obstacle);
      }
      const failure = failureIn(result);
      await this.#record(operation, failure);
      job.result = result;
      if (failure === null) await this.#forget(job);
    } catch (error) {
      // The next check begins another attempt.
      if (!signal.aborted) throw error;
    } finally {
      job.running = undefined;
    }
  }

  #obstacle({ by, attempts, request }: StoredJob, { startedAt }: RestoreOperation): string | undefined {
    const { authority, clock } = this.#platform;
    if (by.kind !== 'agent' && !authority.actsAsAdmin(by)) return `${by.name} is no longer an admin`;
    if (attempts >= LIMITS.restoreAttemptsMax) return `it was interrupted ${attempts} times`;
    const isStale = subjectOf(request) !== undefined && clock.wall() - startedAt > LIMITS.resumeMsMax;
    return isStale ? 'it began more than a day ago, and would replace what the app has stored since' : undefined;
  }

  async #record(operation: RestoreOperation, failure: string | null): Promise<void> {
    const { operations } = this.#registry;
    const key = operationKey(operation.request);
    const entry = await operations.get(key);
    if (entry?.value.id !== operation.id) return;
    const unchanged = { ifRevision: entry.revision };
    if (failure === null) await operations.delete(key, unchanged);
    else await operations.put(key, { ...operation, failure: failure.slice(0, 500) }, unchanged);
  }

  async #forget(job: RestoreJob): Promise<void> {
    const save = await this.#saver();
    job.result ??= stopped('the restore was cancelled');
    this.#stored.delete(job);
    this.#remember(job);
    save();
  }

  #remember(job: RestoreJob): void {
    this.#jobs.set(job.stored.id, job);
    this.#platform.clock
      .after(LIMITS.planMs, () => {
        if (!this.#stored.has(job)) this.#jobs.delete(job.stored.id);
      })
      .unref();
  }

  /** The plans hold the values of secrets, so the file is sealed as those are. */
  async #saver(): Promise<() => void> {
    const { api, members } = this.#platform;
    const readers = await api.call('secrets.readers', { name: LABEL, nodes: [members.self().aid] });
    return () =>
      this.#file.writeJson(seal(LABEL, JSON.stringify(Array.from(this.#stored, ({ stored }) => stored)), readers));
  }

  #find(id: string): RestoreJob {
    const job = this.#jobs.get(id);
    if (job !== undefined) return job;
    throw new Fault(errors['RN-BACKUP-011'], 'the node no longer knows that restore', {
      next: 'If it had begun, `robonet status` reports it unless it has succeeded. Otherwise restore again.',
    });
  }
}
