/**
 * Decides what an update may still undo of a replica's data (docs/internals/updates.md#what-is-undone). Data is undone
 * only if nothing has entered or left the update's group since its snapshot.
 */
import { writesToShare } from '#agent/platform/workloads/container-spec.ts';
import type { Volumes } from '#agent/features/deploy/volumes/public/interfaces.ts';
import {
  groupToRestore,
  type KeptUpdate,
  type Mark,
  type UpdateGroup,
} from '#agent/features/deploy/volumes/public/records.ts';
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
import { othersOf, partOf } from './update-group.ts';

type Versions = Partial<NonNullable<ReturnType<Volumes['versionsOf']>>>;

/** The snapshot on which a version starts, instead of the present data. */
export interface Restore {
  readonly snapshot: string;
  /** The group whose volumes return. Undefined if all volumes do. */
  readonly group: UpdateGroup | undefined;
  /** True if the present data may hold real work. */
  readonly setsAside: boolean;
}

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
  /**
   * The unattended update on whose data the earlier version is in its probation. Only in memory, so that a crash loop
   * after a later boot takes back no data.
   */
  #undoneLate: { readonly mark: Mark; readonly deployment: string } | undefined;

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
    const { onTrial, committed, kept } = this.versions;
    const own = this.#ownReplica();
    const hasStageEnded = own?.version === committed && own?.isMonitored !== true;
    if (state === 'paused' && onTrial === undefined) await this.#endPause();
    else if (state === 'counted' && hasStageEnded && kept === undefined) await this.#traffic.unwatch(this.#name);
  }

  /**
   * Pauses the outside traffic of the group, or else of the app, before the snapshot of a trial. Returns false if the
   * trial's data cannot be undone all the same.
   */
  async isolate(
    spec: ServiceSpec,
    group: UpdateGroup | undefined,
    triesLeft: number = LIMITS.holdTries,
  ): Promise<boolean> {
    const canUndo = !hasUnseenInput(partOf(spec, group)) && this.#commands === 0;
    // A group's traffic with the other containers is counted in any case.
    if (!canUndo && group === undefined) return false;
    try {
      await this.#traffic.pause(this.#name, group && { names: othersOf(spec, group), all: spec.containers ?? {} });
      return canUndo;
    } catch (error) {
      if (triesLeft > 1) return this.isolate(spec, group, triesLeft - 1);
      this.#parts.platform.log('warning', `the traffic of service ${this.#name} cannot be paused: ${messageOf(error)}`);
      await this.#traffic.unwatch(this.#name);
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
    await this.#endPause();
  }

  /** Lets the traffic pass. That of a kept update's group is still counted, for `fail`. */
  #endPause(): Promise<void> {
    return this.versions.kept?.group === undefined
      ? this.#traffic.unwatch(this.#name)
      : this.#traffic.resume(this.#name);
  }

  /** Stops the changed containers of a kept update, and records its failure. */
  async fail(spec: ServiceSpec): Promise<void> {
    await this.volumes?.failUpdate(this.set, await this.#mayHaveReachedOthers(spec));
    await this.#traffic.unwatch(this.#name);
  }

  /** The firewall does not see containers in the host's network, and a further start begins its count anew. */
  async #mayHaveReachedOthers(spec: ServiceSpec): Promise<boolean> {
    const { kept } = this.versions;
    if (kept?.group === undefined) return false;
    const failed = this.#parts.records.placementOf(this.#name).versions[kept.to] ?? spec;
    if (kept.starts > 1 || [spec, failed].some(usesHostNetwork)) return true;
    return this.#traffic.hasReachedOthers(this.#name);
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
    const mayBeUndone = isGlobal(spec) && this.#traffic.stateOf(this.#name) === 'paused';
    await (mayBeUndone ? this.#traffic.resume(this.#name) : this.#traffic.unwatch(this.#name));
  }

  /**
   * Returns the data on trial to its snapshot. `hasRunSinceBoot` is false if a reboot has removed the firewall's rules.
   * Otherwise their absence means that data may have passed, and the data is kept.
   */
  async undo(hasRunSinceBoot: boolean): Promise<void> {
    if (hasRunSinceBoot && this.#traffic.stateOf(this.#name) !== 'paused') await this.keep();
    else if ((await this.volumes?.endHostWrites(this.set)) === true) await this.keep();
    await this.volumes?.undoUpdate(this.set);
    await this.#endPause();
  }

  /**
   * Whether this version may not start, because the data is that of a kept update and the owner has not asked for the
   * version since that update failed. An update that was only interrupted continues a few times, and after an
   * unattended update the earlier version needs no choice.
   */
  awaitsChoice(version: string): boolean {
    const { kept } = this.versions;
    if (kept === undefined) return false;
    const { records, platform } = this.#parts;
    const { last } = records.deploymentsOf(this.#name);
    const isPinned = records.placementOf(this.#name).pinned?.[platform.members.self().aid] === version;
    if (last === undefined || (isPinned && version !== kept.to)) return false;
    if (this.isUnattended && version !== kept.to) return false;
    const isAskedFor = last.version === version && last.undo === undefined;
    const isGivenUp = kept.to === version && kept.deployment === last.id && hasEnded(kept);
    return !isAskedFor || isGivenUp;
  }

  /** Whether the data is that of a kept update which a schedule has started, and after which nobody has deployed. */
  get isUnattended(): boolean {
    const { kept } = this.versions;
    const last = kept && this.#parts.records.deploymentsOf(this.#name).last;
    return last?.isUnattended === true && last.id === kept?.deployment;
  }

  /** The containers that stay stopped after a failed update, while the others run. Undefined if none may run. */
  get failedContainers(): readonly string[] | undefined {
    const { kept } = this.versions;
    return kept?.hasFailed === true ? kept.changed : undefined;
  }

  /**
   * Returns the data on which this version starts, if the owner has asked for that, or if it returns after an unattended
   * update. Only the owner takes back the volumes outside a group, and only those that the group may have changed.
   */
  restoreFor(assignment: Assignment): Restore | undefined {
    const { kept } = this.versions;
    const snapshot = this.#requestedSnapshot(assignment);
    if (snapshot !== undefined) return { snapshot, group: kept && groupToRestore(kept, snapshot), setsAside: true };
    if (kept === undefined || kept.to === assignment.version || !this.isUnattended) return undefined;
    return { snapshot: kept.snapshot, group: kept.group, setsAside: true };
  }

  /**
   * Call this before another version starts on the present data. It may be the earlier version, which returns because
   * an unattended update has failed after its trial.
   */
  onStartWithPresentData(version: string): void {
    const { records } = this.#parts;
    const { last } = records.deploymentsOf(this.#name);
    const mark = this.versions.marks?.at(-1);
    const isReturn = last?.isUnattended === true && mark?.to === last.version && mark.from === version;
    const hasFailed = isReturn && records.placementOf(this.#name).failed.includes(mark.to);
    this.#undoneLate = hasFailed ? { mark, deployment: last.id } : undefined;
  }

  /**
   * Lets such an earlier version return to its own data once it keeps exiting. `earlyFailures` is undefined after its
   * probation. Returns true if it must start again for that.
   */
  async returnIfCrashing(earlyFailures: number | undefined): Promise<boolean> {
    if (earlyFailures === undefined) this.#undoneLate = undefined;
    const undone = this.#undoneLate;
    const keepsExiting = (earlyFailures ?? 0) >= LIMITS.crashLoopFailures;
    if (undone === undefined || !keepsExiting || undone.deployment !== this.deployment) return false;
    await this.volumes?.reopenUpdate(this.set, undone.mark, undone.deployment);
    this.#undoneLate = undefined;
    return true;
  }

  /** Returns the snapshot on which the owner has asked to start this version, if any. */
  #requestedSnapshot({ name, version }: Assignment): string | undefined {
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
   * Decides about the data of a failed stage; call this once its version has stopped. Returns what to restore, or
   * undefined if the data stays. If the version has failed on this node, the owner then chooses.
   */
  async settleFailedStage(assignment: Assignment): Promise<Restore | undefined> {
    const { spec } = assignment;
    const mark = this.versions.marks?.at(-1);
    // A node that was cut off during its stage may have collected data for weeks, in ways that no counter sees.
    const stageMs = startPeriodOf(spec) + (spec.updateMonitorMs ?? 0) + LIMITS.probationMs;
    const isRecent = mark !== undefined && this.#parts.platform.clock.wall() - mark.at < stageMs;
    const isCounted = this.#traffic.stateOf(this.#name) === 'counted';
    if (isRecent && isCounted && !(await this.#traffic.hasOccurred(this.#name)))
      return { snapshot: mark.snapshot, group: mark.group, setsAside: false };
    const hasFailedHere = this.#ownReplica()?.undone?.reason !== '';
    if (hasFailedHere && spec.containers !== undefined) await this.volumes?.keepUpdate(this.set, this.deployment, true);
    return this.restoreFor(assignment);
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
