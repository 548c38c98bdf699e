/**
 * Chooses the version that a node runs of an app that cannot move off it. That is the assigned version, except while
 * its images are downloading, and after it has failed while the leader is unreachable
 * (docs/internals/updates.md#without-the-mesh).
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { nextBackoffMs } from '#core/time/backoff.ts';
import type { Parts } from '../cluster/parts.ts';
import { bundlesOf, imagesOf } from '../public/containers.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ReplicaStatus } from '../public/schemas.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal } from '../public/versions.ts';
import { variablesOn } from '../records/node-selectors.ts';
import type { Assignment, PlacedReplica } from '../records/records.ts';

/** An update that the node has undone by itself. It is saved, so that a reboot does not start the failed version. */
export const fallback = z.object({
  version: z.string(),
  /** True while the node runs the earlier version, and false while `version` is tried again. */
  isActive: z.boolean(),
  /** How often a restart of the node has ended the trial of `version`. */
  interruptions: z.int(),
});
type Fallback = z.infer<typeof fallback>;

interface Download {
  readonly version: string;
  isDone: boolean;
  /** The download's progress, or why it waits. */
  detail?: string;
}

/** The error codes for a wrong architecture and for a full disk. Retrying fixes neither. */
const LASTING_FAULTS: readonly string[] = [ERROR_CODE.imageForAnotherArchitecture, ERROR_CODE.noSpaceForImage];

const needsOf = (spec: ServiceSpec): unknown => [imagesOf(spec), bundlesOf(spec), Object.keys(spec.volumes ?? {})];

export class VersionChoice {
  fallback: Fallback | undefined;
  readonly #parts: Parts;
  readonly #name: string;
  readonly #onChange: () => void;
  #download: Download | undefined;
  /** The assigned version, while another version is chosen. */
  #deferred: string | undefined;
  /**
   * The monotonic time from which the store may be read again to test the connection. Infinity while a read is under
   * way.
   */
  #nextReadAt = 0;
  #readDelayMs: number = LIMITS.scheduleMs;

  constructor(parts: Parts, name: string, saved: Fallback | undefined, onChange: () => void) {
    this.#parts = parts;
    this.#name = name;
    this.fallback = saved;
    this.#onChange = onChange;
  }

  /** Returns the version to run. Call this in every round, with the replica's current assignment and status. */
  choose(assigned: Assignment, current: Assignment, status: ReplicaStatus): Assignment {
    const { version } = assigned;
    if (this.fallback?.version !== version) this.fallback = undefined;
    if (this.#download?.version !== version) this.#download = undefined;
    const earlier = this.#earlierThan(assigned);
    if (earlier !== undefined) this.#review(version, status);
    let chosen = assigned;
    if (earlier !== undefined && this.fallback?.isActive === true) chosen = earlier;
    else if (current.version !== version && !this.#hasAllFor(assigned, current)) chosen = current;
    this.#deferred = chosen === assigned ? undefined : version;
    return chosen;
  }

  /** Resets the choice. Call this when the app is no longer assigned to this node, or no longer tied to it. */
  end(): void {
    this.fallback = undefined;
    this.#download = undefined;
    this.#deferred = undefined;
  }

  /**
   * Returns the status to report to the leader. Neither a lost link nor a restart of the node counts against the
   * assigned version.
   */
  report(status: ReplicaStatus): ReplicaStatus {
    const version = this.#deferred;
    if (version === undefined) return status;
    const fetching = this.#download?.detail ?? 'fetching the new version';
    const detail = this.fallback?.isActive === true ? 'its update was interrupted, and is tried again' : fetching;
    const { containers, page } = status;
    const running = status.state === 'healthy' && { runningVersion: status.version, containers, page };
    return { version, state: 'starting', restarts: 0, detail, ...running };
  }

  /** Returns this node's entry in the placement, as the leader would write it after learning of the fallback. */
  placed(): PlacedReplica | undefined {
    const own = this.#stored();
    if (own?.earlier === undefined || this.fallback?.isActive !== true || this.fallback.version !== own.version)
      return own;
    const undone = { version: own.version, reason: '', withData: own.isMonitored === true };
    return { node: own.node, version: own.earlier, undone };
  }

  #review(version: string, status: ReplicaStatus): void {
    const { isActive = false, interruptions = 0 } = this.fallback ?? {};
    if (isActive) {
      const isBack = status.version !== version && status.state !== 'starting';
      if (isBack) this.#changeIf('connected', { version, isActive: false, interruptions });
    } else if (status.version !== version || !hasFailed(status)) {
      this.#readDelayMs = LIMITS.scheduleMs;
    } else if (status.isInterrupted === true && interruptions < LIMITS.interruptionsMax) {
      this.fallback = { version, isActive: true, interruptions: interruptions + 1 };
    } else this.#changeIf('cut-off', { version, isActive: true, interruptions });
  }

  /**
   * Sets the fallback to `next` if the connection to the mesh is in the state `wanted`. A read of the store tests that,
   * because the failure detector takes up to a minute.
   */
  #changeIf(wanted: 'connected' | 'cut-off', next: Fallback): void {
    const { store, clock } = this.#parts.platform;
    if (clock.mono() < this.#nextReadAt) return;
    this.#nextReadAt = Infinity;
    const conclude = (found: typeof wanted): void => {
      this.#nextReadAt = clock.mono() + this.#readDelayMs;
      this.#readDelayMs = nextBackoffMs(this.#readDelayMs, LIMITS.backoffMsMax);
      if (found !== wanted) return;
      this.fallback = next;
      this.#onChange();
    };
    store.list('', { limit: 1 }).then(
      () => conclude('connected'),
      () => conclude('cut-off'),
    );
  }

  /**
   * Whether the node can switch to the assigned version, starting its download if needed. A current version that may no
   * longer run does not wait for the download.
   */
  #hasAllFor(assigned: Assignment, current: Assignment): boolean {
    if (isDeepStrictEqual(needsOf(assigned.spec), needsOf(current.spec)) || !this.#mayRun(current)) return true;
    if (this.#download === undefined) {
      this.#download = { version: assigned.version, isDone: false };
      void this.#fetchUntilDone(assigned, this.#download);
    }
    return this.#download.isDone;
  }

  /**
   * Retries the download until it succeeds or meets a lasting error. The replica meets such an error again when it
   * starts, and reports it.
   */
  async #fetchUntilDone(assigned: Assignment, download: Download): Promise<void> {
    const { clock, signal } = this.#parts.platform;
    let delayMs: number = LIMITS.startingCheckMs;
    while (this.#download === download && !signal.aborted) {
      const obstacle = await this.#fetch(assigned, download).catch((error: unknown) =>
        isFault(error) && !LASTING_FAULTS.includes(error.code) ? messageOf(error) : undefined,
      );
      if (obstacle === undefined) {
        download.isDone = true;
        return this.#onChange();
      }
      download.detail = `fetching the new version again: ${obstacle}`;
      await clock.sleep(delayMs, { ref: false });
      delayMs = nextBackoffMs(delayMs, LIMITS.downloadRetryMsMax);
    }
  }

  /**
   * Fetches a version's images and files, and reserves its volumes. Returns what is still awaited, or undefined when
   * done.
   */
  async #fetch(assigned: Assignment, download: Download): Promise<string | undefined> {
    const { platform, volumes } = this.#parts;
    if (assigned.spec.containers !== undefined) {
      const images = await platform.use('images');
      await images.load(imagesOf(assigned.spec), (text) => {
        download.detail = text;
      });
      for (const digest of this.#parts.records.storedBundlesOf(assigned.name, assigned.spec))
        await images.preloadFiles(digest);
    }
    return (await volumes.reserve(assigned))?.detail;
  }

  #earlierThan(assigned: Assignment): Assignment | undefined {
    const { records, platform } = this.#parts;
    const { proven, versions, authors } = records.placementOf(this.#name);
    const version = (isGlobal(assigned.spec) ? this.#stored()?.earlier : proven[0]) ?? assigned.version;
    const spec = versions[version];
    if (spec === undefined || version === assigned.version) return undefined;
    const variables = variablesOn(platform.members.self(), spec);
    const earlier = { name: this.#name, version, spec, author: authors[version], variables };
    return this.#mayRun(earlier) ? earlier : undefined;
  }

  #mayRun({ name, spec, author }: Assignment): boolean {
    return this.#parts.permissions.refusal(name, spec, author, 1) === null;
  }

  #stored(): PlacedReplica | undefined {
    const { records, platform } = this.#parts;
    return records.placementOf(this.#name).replicas.find(({ node }) => node === platform.members.self().aid);
  }
}

/**
 * Whether the version was rejected or keeps failing. A version that has outlasted its probation has no `earlyFailures`,
 * and does not count as failed.
 */
function hasFailed({ isRejected, failures = 0, earlyFailures }: ReplicaStatus): boolean {
  const keepsFailing = earlyFailures !== undefined && Math.max(failures, earlyFailures) >= LIMITS.crashLoopFailures;
  return isRejected === true || keepsFailing;
}
