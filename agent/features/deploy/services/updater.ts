/**
 * One replica's changes of version: holds its clients, marks its data, and commits or undoes the update
 * (docs/internals/updates.md). No client reaches the service while its volumes are on trial.
 */
import type { Volumes } from '#agent/features/deploy/volumes/contract.ts';
import { publishedPorts } from '#agent/platform/workloads/container-spec.ts';
import type { Hold, PortHold } from '#agent/platform/workloads/port-hold.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { effectiveContainers } from './public/containers.ts';
import { INTERRUPTED_UPDATE } from './public/view.ts';
import type { ReplicaStatus } from './contract.ts';
import type { ServiceSpec } from './public/spec.ts';
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import type { Parts } from './parts.ts';
import type { Assignment } from './records.ts';
import type { ProcessState } from './supervisor.ts';
import { Trial } from './trial.ts';
import { versionOf } from './public/versions.ts';

const STOPPED = `${INTERRUPTED_UPDATE}, because its node restarted or its volumes moved`;

interface Attempt {
  readonly assignment: Assignment;
  /** The version that returns if this one fails. */
  readonly earlier: ServiceSpec;
  isMarked?: boolean;
  blockedCount?: number;
  /** Undefined until the new version starts. */
  trial?: Trial;
  detail?: string;
  /** Why clients cannot be held. The data is then never restored, because they may have written to it. */
  holdFailure?: string;
  /** Why it has failed. The replica then waits for another version. */
  rejection?: string;
}

export class Updater {
  readonly #parts: Parts;
  readonly #name: string;
  readonly #hold: PortHold;
  #attempt: Attempt | undefined;
  #volumes: Volumes | undefined;
  /** The ports are open again, but the proxies wait until the replica counts as healthy. */
  #isSettling = false;

  constructor(parts: Parts, name: string, hold: PortHold) {
    this.#parts = parts;
    this.#name = name;
    this.#hold = hold;
  }

  get isOnTrial(): boolean {
    return this.#attempt?.trial !== undefined && this.#attempt.rejection === undefined;
  }

  /** What replaces the replica's own status. An older leader acts on the count of failures. */
  statusOf(version: string): Partial<ReplicaStatus> {
    const { rejection, trial, detail = null } = this.#attempt?.assignment.version === version ? this.#attempt : {};
    if (rejection !== undefined)
      return {
        state: 'failing',
        detail: rejection,
        failures: LIMITS.crashLoopFailures,
        isRejected: true,
        isUpdating: true,
      };
    if (trial !== undefined) return { state: 'starting', detail, isUpdating: true };
    return this.#hold.isActive || this.#isSettling ? { isUpdating: true } : {};
  }

  /** Call first in each round. Resumes or undoes what was left open. A string says what the replica must wait for. */
  async review(assignment: Assignment, running: ProcessState | undefined): Promise<string | undefined> {
    const { version } = assignment;
    this.#volumes = await this.#parts.volumes.featureFor(assignment);
    if (this.#attempt?.assignment.version !== version) this.#attempt = undefined;
    const isRunning = running?.version === version;
    if (!isRunning) this.reject(STOPPED);
    if (this.isOnTrial) return undefined;
    const { onTrial } = this.#versions();
    const rejection = this.#attempt?.rejection;
    if (isRunning && rejection === undefined && (onTrial ?? version) === version) return this.#adopt(assignment);
    const isAboutToStart = this.#attempt?.isMarked === true && rejection === undefined;
    if (onTrial === undefined || isAboutToStart) return rejection;
    // Clients have reached what is running, so its data must stay.
    if (isRunning && !this.#hold.isActive) return obstacleOf(this.#volumes?.commitUpdate(this.#name, onTrial));
    const obstacle = await obstacleOf(this.#volumes?.undoUpdate(this.#name));
    const earlier = this.#earlierOf(assignment);
    const isUndone = this.#versions().onTrial === undefined;
    if (isUndone && onTrial === version && earlier !== undefined)
      this.#attempt = { assignment, earlier, rejection: rejection ?? STOPPED };
    return obstacle ?? 'returning its data to the state before the update';
  }

  /** Call before anything stops. Returns whether all containers must stop, because the data is replaced. */
  async beforeStop(assignment: Assignment): Promise<boolean> {
    const earlier = this.#earlierOf(assignment);
    if (earlier !== undefined && this.#attempt === undefined) {
      this.#attempt = { assignment, earlier };
      if (!this.#hold.isActive) await this.#holdClients(this.#attempt, 'new');
    }
    return this.#restoreOf(assignment) !== undefined;
  }

  /** Call between the stop and the start. Takes the marked snapshot. A string says what the replica must wait for. */
  async beforeStart(assignment: Assignment): Promise<string | undefined> {
    const attempt = this.#attempt;
    const volumes = this.#volumes;
    if (attempt !== undefined) await this.#holdClients(attempt, 'all');
    const from = this.#current();
    const isChange = from === null ? volumes?.versionsOf(this.#name) !== undefined : from !== assignment.version;
    if (volumes === undefined || !isChange || attempt?.isMarked === true) return undefined;
    // The snapshot must contain the volumes that this version adds.
    const attached = await volumes.attach(this.#name, assignment.spec.volumes ?? {});
    if (typeof attached === 'string') return attached;
    if (volumes.versionsOf(this.#name) === undefined) return undefined;
    const isTrial = attempt !== undefined && attempt.holdFailure === undefined;
    await volumes.beginUpdate(this.#name, {
      from,
      to: assignment.version,
      isTrial,
      restore: this.#restoreOf(assignment),
    });
    if (attempt !== undefined) attempt.isMarked = true;
    return undefined;
  }

  /** Call just before the version starts. */
  beginTrial(): void {
    const attempt = this.#attempt;
    if (attempt !== undefined)
      attempt.trial = new Trial(attempt.assignment.spec, attempt.earlier, this.#parts.platform.clock.mono());
  }

  /** Call if the volumes could not be prepared. The earlier version is down, so the update does not wait for long. */
  onBlocked(reason: string): void {
    const attempt = this.#attempt;
    if (attempt === undefined) return;
    attempt.blockedCount = (attempt.blockedCount ?? 0) + 1;
    if (attempt.blockedCount >= LIMITS.crashLoopFailures) attempt.rejection = `${INTERRUPTED_UPDATE}: ${reason}`;
  }

  /** Call in each round of a trial. Returns true once the version is committed, and clients reach it. */
  async judge(running: ProcessState, failure: string | null): Promise<boolean> {
    const attempt = this.#attempt;
    if (attempt?.trial === undefined) return false;
    await this.#holdClients(attempt, 'all');
    const verdict = attempt.trial.observe(running, failure, this.#parts.platform.clock.mono());
    if (verdict.state === 'failed') this.reject(verdict.detail);
    const obstacle = verdict.state === 'passed' ? await this.#commit(attempt.assignment) : verdict.detail;
    if (obstacle !== undefined) {
      attempt.detail = obstacle;
      return false;
    }
    this.#attempt = undefined;
    await this.#hold.release();
    return true;
  }

  /** Returns false, and does nothing, unless a version is on trial. */
  reject(reason: string): boolean {
    const attempt = this.#attempt;
    if (attempt === undefined || !this.isOnTrial) return false;
    const { committed } = this.#versions();
    const keepsData = committed === attempt.assignment.version;
    const why = attempt.holdFailure === undefined ? '' : `, because clients could not be held (${attempt.holdFailure})`;
    attempt.rejection = keepsData ? `${reason}; its data was not restored${why}` : reason;
    return true;
  }

  /** Call when a version that is not on trial is ready, or has failed. */
  async admitClients(state: ReplicaStatus['state']): Promise<void> {
    if (this.#attempt !== undefined || this.#versions().onTrial !== undefined) return;
    this.#isSettling = state === 'starting' && (this.#isSettling || this.#hold.isActive);
    await this.#hold.release();
  }

  /** Call when the replica has stopped. If the undo fails, the next start repeats it. */
  async end(): Promise<void> {
    this.#attempt = undefined;
    await this.#hold.release();
    await obstacleOf(this.#volumes?.undoUpdate(this.#name));
  }

  /** An earlier agent may have begun a trial of the running version. */
  async #adopt(assignment: Assignment): Promise<string | undefined> {
    const earlier = this.#hold.isActive ? this.#earlierOf(assignment) : undefined;
    this.#attempt = earlier && {
      assignment,
      earlier,
      trial: new Trial(assignment.spec, earlier, this.#parts.platform.clock.mono()),
    };
    return earlier === undefined ? this.#commit(assignment) : undefined;
  }

  async #commit({ version }: Assignment): Promise<string | undefined> {
    return this.#versions().onTrial === undefined
      ? undefined
      : obstacleOf(this.#volumes?.commitUpdate(this.#name, version));
  }

  async #holdClients(attempt: Attempt, connections: Hold['connections']): Promise<void> {
    if (attempt.holdFailure !== undefined) return;
    const { spec } = attempt.assignment;
    const versions = [attempt.earlier, spec].map(effectiveContainers);
    const published = versions.flatMap((containers) => publishedPorts(containers));
    const usesHostNetwork = versions
      .flatMap((containers) => Object.values(containers))
      .some(({ network }) => network === 'host');
    await this.#hold
      .apply({ connections, published, usesHostNetwork, probedPort: spec.port })
      .catch((error: unknown) => {
        attempt.holdFailure = messageOf(error);
        this.#parts.platform.log(
          'warning',
          `the clients of service ${this.#name} cannot be held: ${attempt.holdFailure}`,
        );
      });
  }

  #versions(): Partial<NonNullable<ReturnType<Volumes['versionsOf']>>> {
    return this.#volumes?.versionsOf(this.#name) ?? {};
  }

  /** The version that clients last reached. */
  #current(): string | null {
    return this.#versions().committed ?? this.#parts.records.placementOf(this.#name).proven[0] ?? null;
  }

  /** The last healthy version, if this start is an update of containers that could return to it. */
  #earlierOf({ name, version, spec }: Assignment): ServiceSpec | undefined {
    const { records, permissions } = this.#parts;
    const { proven, versions, authors } = records.placementOf(name);
    const [last = version] = proven;
    const earlier = versions[last];
    const isUpdate = last !== version && this.#current() !== version;
    if (!isUpdate || earlier === undefined || spec.containers === undefined) return undefined;
    return permissions.refusal(name, earlier, authors[last], 1) === null ? earlier : undefined;
  }

  #restoreOf({ name, version }: Assignment): string | undefined {
    const wanted = this.#parts.records.definitions.local.get(name)?.value;
    return wanted !== undefined && versionOf(wanted.spec) === version && this.#current() !== version
      ? wanted.restore
      : undefined;
  }
}

/** A missing quorum or a busy volume says nothing about the version. */
async function obstacleOf(work: Promise<void> | undefined): Promise<string | undefined> {
  try {
    await work;
    return undefined;
  } catch (error) {
    if (isFault(error)) return error.message;
    throw error;
  }
}
