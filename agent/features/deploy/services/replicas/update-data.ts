/**
 * Decides what an update may still undo of a replica's data (docs/internals/updates.md#what-is-undone). Data is undone
 * only if nothing has entered or left the app since its snapshot.
 */
import { writesToShare } from '#agent/platform/workloads/container-spec.ts';
import type { Volumes } from '#agent/features/deploy/volumes/public/interfaces.ts';
import type { KeptUpdate } from '#agent/features/deploy/volumes/public/records.ts';
import { Wait } from '#agent/features/deploy/volumes/public/wait.ts';
import type { OutsideTraffic } from '#agent/platform/workloads/outside-traffic.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { usesHostNetwork } from '../cluster/endpoints.ts';
import type { Parts } from '../cluster/parts.ts';
import { effectiveContainers, startPeriodOf } from '../public/containers.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal, versionOf } from '../public/versions.ts';
import type { Assignment, PlacedReplica } from '../records/records.ts';
import { writtenPathsOf } from '../public/host-data.ts';

type Versions = Partial<NonNullable<ReturnType<Volumes['versionsOf']>>>;

export const AWAITING_CHOICE = new Wait(
  'choice',
  'its update failed after it may have exchanged data with the outside, so it is stopped until you choose its data',
);

export class UpdateData {
  volumes: Volumes | undefined;
  /** The name of the replica's volume set, as of the last `observe`. */
  set = '';
  readonly #parts: Parts;
  readonly #name: string;
  readonly #traffic: OutsideTraffic;
  readonly #ownReplica: () => PlacedReplica | undefined;
  #isWatching = false;
  /** The number of the owner's commands that are running in the app's containers. */
  #commands = 0;

  constructor(parts: Parts, name: string, traffic: OutsideTraffic, ownReplica: () => PlacedReplica | undefined) {
    this.#parts = parts;
    this.#name = name;
    this.#traffic = traffic;
    this.#ownReplica = ownReplica;
  }

  get versions(): Versions {
    return this.volumes?.versionsOf(this.set) ?? {};
  }

  /** The id of the app's last deployment. */
  get deployment(): string {
    return this.#parts.records.deploymentsOf(this.#name).last?.id ?? '';
  }

  /** Finds the volumes, and ends a pause or a count of the traffic that has no purpose any more. */
  async observe(assignment: Assignment): Promise<void> {
    this.volumes = await this.#parts.volumes.featureFor(assignment);
    this.set = this.#parts.volumes.setOf(this.#name, assignment.spec);
    const state = this.#traffic.stateOf(this.#name);
    if (state === 'unwatched') return;
    const { onTrial, committed } = this.versions;
    const own = this.#ownReplica();
    const hasStageEnded = own?.version === committed && own?.isMonitored !== true;
    const isObsolete = state === 'paused' ? onTrial === undefined : hasStageEnded;
    if (isObsolete) await this.#traffic.unwatch(this.#name);
  }

  /**
   * Pauses the app's outside traffic, before the snapshot of a trial. Returns false if the app may exchange data all
   * the same.
   */
  async isolate(spec: ServiceSpec, triesLeft: number = LIMITS.holdTries): Promise<boolean> {
    if (hasUnseenInput(spec) || this.#commands > 0) return false;
    try {
      await this.#traffic.pause(this.#name);
      return true;
    } catch (error) {
      if (triesLeft > 1) return this.isolate(spec, triesLeft - 1);
      this.#parts.platform.log('warning', `the traffic of service ${this.#name} cannot be paused: ${messageOf(error)}`);
      return false;
    }
  }

  /** Keeps the data on trial as soon as the app tries to exchange data. Ends with the trial. */
  watch(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    void this.#watchUntilSettled().finally(() => {
      this.#isWatching = false;
    });
  }

  /**
   * Ends the undo of the present data. Must succeed before anything enters or leaves an app that is on trial, or in its
   * stage of a rollout.
   */
  async keep(): Promise<void> {
    if (this.versions.onTrial !== undefined) await this.volumes?.keepUpdate(this.set, this.deployment);
    await this.#traffic.unwatch(this.#name);
  }

  /** Runs a command that may write to the volumes. No update that overlaps it is undone with its data. */
  async *during<Item>(command: AsyncIterable<Item>): AsyncGenerator<Item> {
    this.#commands += 1;
    try {
      await this.keep();
      yield* command;
    } finally {
      this.#commands -= 1;
    }
  }

  /** Lets the traffic pass after a commit. A global app can still be undone in its stage, so its traffic is counted. */
  async release(spec: ServiceSpec): Promise<void> {
    await (isGlobal(spec) ? this.#traffic.resume(this.#name) : this.#traffic.unwatch(this.#name));
  }

  /**
   * Returns the data on trial to its snapshot. `hasRunSinceBoot` is false if a reboot has removed the firewall's rules.
   * Otherwise their absence means that data may have passed, and the data is kept.
   */
  async undo(hasRunSinceBoot: boolean): Promise<void> {
    if (hasRunSinceBoot && this.#traffic.stateOf(this.#name) !== 'paused') await this.keep();
    await this.volumes?.undoUpdate(this.set);
    await this.#traffic.unwatch(this.#name);
  }

  /**
   * Whether this version may not start, because the data is that of a kept update and the owner has not asked for the
   * version since that update failed. An update that was only interrupted continues a few times.
   */
  awaitsChoice(version: string): boolean {
    const { kept } = this.versions;
    if (kept === undefined) return false;
    const { records, platform } = this.#parts;
    const { last } = records.deploymentsOf(this.#name);
    const isPinned = records.placementOf(this.#name).pinned?.[platform.members.self().aid] === version;
    if (last === undefined || (isPinned && version !== kept.to)) return false;
    const isAskedFor = last.version === version && last.undo === undefined;
    const isGivenUp = kept.to === version && kept.deployment === last.id && hasEnded(kept);
    return !isAskedFor || isGivenUp;
  }

  /** Returns the snapshot on which the owner has asked to start this version, if any. */
  requestedSnapshot({ name, version }: Assignment): string | undefined {
    const wanted = this.#parts.records.definitions.local.get(name)?.value;
    const asked = wanted !== undefined && versionOf(wanted.spec) === version ? wanted.restore : undefined;
    if (asked === undefined || !isGlobal(wanted?.spec)) return asked;
    return this.versions.marks?.findLast(({ from }) => from === asked)?.snapshot;
  }

  /** Whether the data is that of a global app's version which has passed its trial, and was given up in its stage. */
  get isOfFailedStage(): boolean {
    const { marks = [], committed, kept } = this.versions;
    if (!this.#parts.records.isGlobal(this.#name) || kept !== undefined) return false;
    const { undone } = this.#ownReplica() ?? {};
    return undone?.withData === true && undone.version === committed && marks.at(-1)?.to === committed;
  }

  /**
   * Decides about the data of a failed stage; call this once its version has stopped. Returns the snapshot to restore,
   * or undefined if the data stays. If the version has failed on this node, the owner then chooses.
   */
  async settleFailedStage({ spec }: Assignment): Promise<string | undefined> {
    const mark = this.versions.marks?.at(-1);
    // A node that was cut off during its stage may have collected data for weeks, in ways that no counter sees.
    const stageMs = startPeriodOf(spec) + (spec.updateMonitorMs ?? 0) + LIMITS.probationMs;
    const isRecent = mark !== undefined && this.#parts.platform.clock.wall() - mark.at < stageMs;
    const isCounted = this.#traffic.stateOf(this.#name) === 'counted';
    if (isRecent && isCounted && !(await this.#traffic.hasOccurred(this.#name))) return mark.snapshot;
    const hasFailedHere = this.#ownReplica()?.undone?.reason !== '';
    if (hasFailedHere && spec.containers !== undefined) await this.volumes?.keepUpdate(this.set, this.deployment, true);
    return undefined;
  }

  async #watchUntilSettled(): Promise<void> {
    const { clock, signal, log } = this.#parts.platform;
    const startedAt = clock.mono();
    while (this.versions.onTrial !== undefined && !signal.aborted) {
      const isEarly = clock.mono() - startedAt < LIMITS.trialUptimeMs;
      await clock.sleep(isEarly ? LIMITS.firstCheckMs : LIMITS.startingCheckMs, { ref: false });
      try {
        const hasTraffic = await this.#traffic.hasOccurred(this.#name);
        if (hasTraffic && this.versions.onTrial !== undefined && this.#isOnTrialHere()) await this.keep();
      } catch (error) {
        // The traffic stays paused, and the next round tries again.
        log('debug', `the data of service ${this.#name} stays on trial: ${messageOf(error)}`);
      }
      if (!this.#isOnTrialHere()) return;
    }
  }

  #isOnTrialHere(): boolean {
    return this.volumes?.holderOf(this.set)?.node === this.#parts.platform.members.self().aid;
  }
}

const hasEnded = ({ hasFailed, starts }: KeptUpdate): boolean => hasFailed || starts > LIMITS.interruptionsMax;

/** Whether the app can exchange data in ways that the firewall does not see. */
function hasUnseenInput(spec: ServiceSpec): boolean {
  const containers = Object.values(effectiveContainers(spec));
  const usesDevices = containers.some(({ devices = [], privileged = false }) => privileged || devices.length > 0);
  return usesDevices || usesHostNetwork(spec) || writtenPathsOf(spec).length > 0 || writesToShare(spec.containers);
}
