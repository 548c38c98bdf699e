/** What volumes add to the mesh-wide list of problems, and to a drain. */
import { volumeDetails } from '../public/remedies.ts';
import { followRemedy } from '#agent/features/cluster/status/public/follow-remedy.ts';
import { worstFirst } from '#agent/features/cluster/status/public/report.ts';
import { fact, met, type Obligation, pending } from '#agent/platform/health/obligation.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { beforeRepair, move, preparation, rescue, takeOver, adviceForLostNodeSet } from './advice.ts';
import type { Problem, Spare } from '#agent/platform/health/health.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { type Advice, advise } from '#core/errors/advice.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { describeDamage } from '../model/describe.ts';
import { lostVolumesProblem } from './lost-volumes.ts';
import { movedDevicesProblem } from './moved-devices.ts';
import { lossProblems, unreplicatedOn } from './losses.ts';
import { StandbyChecks } from './standby-checks.ts';
import { canMove } from '../holder/holder.ts';
import { acceptsLoss } from '../lease/completeness.ts';
import { NO_COMPLETE_STANDBY } from '../model/describe-wait.ts';
import { needsNoLease } from '../lease/lease.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalVolumes } from '../node/local-volumes.ts';
import { substituteOf } from '../sets/node-set-holders.ts';
import { canReplicate, isDiskHung, isOnline, memberOf, nameOf, type Parts } from '../sets/parts.ts';
import { isEmpty, type VolumeSet } from '../public/records.ts';
import { lacksCompleteStandby, whyPinned } from '../sets/views.ts';
import { nodeWithDevices, usableCopies } from '../sets/placement.ts';
import type { Sizes } from '../space/sizes.ts';
import { ageOfCopy } from '../takeover/spare.ts';
import { lowSpace } from '../space/space-problems.ts';
import { isNodeSet, serviceOfSet } from '../public/node-sets.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { mayBeAway } from '#agent/platform/peers/absence.ts';

/** The free space below which the pool counts as full, because btrfs refuses writes before its free space is zero. */
const FULL_BYTES = 8 * 1_024 * 1_024;
const CURRENT_LAG_MS = LIMITS.lagWarningMs / 4;

export class Problems {
  readonly #parts: Parts;
  readonly #local: LocalVolumes;
  readonly #sizes: Sizes;
  readonly #standbyChecks: StandbyChecks;
  /** Since when each service's holder has been unreachable. */
  readonly #offlineSince = new Map<string, number>();
  /**
   * When each standby first returned after an outage, or null while it is still offline, by service and standby. An
   * entry lasts until the copy is current.
   */
  #returnedAt = new Map<string, number | null>();

  /** For each service whose holder is in trouble, the name of the standby with the newest usable copy. A service has no entry until its copies were compared. */
  readonly #newest = new Map<string, string | undefined>();
  /** For each such service, another node that had its devices when the copies were compared. */
  readonly #withDevices = new Map<string, string | undefined>();
  /**
   * What could replace the data of each service whose holder is in trouble: the newest copy with its age, a backup, or
   * nothing.
   */
  readonly #spares = new Map<string, Spare>();

  constructor(parts: Parts, local: LocalVolumes, sizes: Sizes) {
    this.#sizes = sizes;
    this.#parts = parts;
    this.#local = local;
    this.#standbyChecks = new StandbyChecks(parts);
  }

  async compareCopies(): Promise<void> {
    const parts = this.#parts;
    for (const { set, holder } of this.#local.all()) {
      const isInTrouble =
        !isOnline(parts, set.record.holder) ||
        holder?.failure !== undefined ||
        isDiskHung(parts) ||
        set.damage.length > 0;
      const awaitsChecks = this.#standbyChecks.areRunning(set);
      if (awaitsChecks || !isInTrouble || isRemote(parts.platform.members.self())) {
        this.#newest.delete(set.service);
        this.#withDevices.delete(set.service);
        this.#spares.delete(set.service);
        continue;
      }
      const withDevices = nodeWithDevices(parts, set.service, set.record);
      const [copy] = await usableCopies(parts, set.service, set.record);
      this.#newest.set(set.service, copy && nameOf(parts, copy.node));
      this.#withDevices.set(set.service, withDevices);
      if (copy === undefined || !canMove(set.record)) {
        const hasBackup = parts.platform.restoreAdvice(set.service, 'lost') !== undefined;
        this.#spares.set(set.service, { kind: hasBackup ? 'backup' : 'none' });
        continue;
      }
      const isIncomplete = lacksCompleteStandby(set.record) && whyPinned(parts, set.service, set.record) === null;
      const spare = ageOfCopy(parts, set.service, set.record, copy);
      this.#spares.set(set.service, {
        ...spare,
        ...(isIncomplete && { isIncomplete }),
      });
    }
  }

  /**
   * Returns the obligations that each service can write to its volumes, and that every standby is up to date. The
   * holder confirms both.
   */
  obligations(): readonly Obligation[] {
    const diskFailure = this.#diskFailure();
    return this.#local.all().flatMap(({ set: { service, record }, holder }): Obligation[] => {
      if (isEmpty(record)) return [];
      const common = { subject: service, service: serviceOfSet(service), witness: record.holder };
      const failure = diskFailure ?? holder?.failure?.text;
      const storing: Obligation = {
        ...common,
        kind: 'storing',
        evidence: holder && (failure === undefined ? met() : pending(failure, 2 * LIMITS.waitingGraceMs)),
        dependsOn: [fact('disk', record.holder)],
      };
      if (record.standbys.length === 0) return [storing];
      const behind = record.standbys.filter((node) => {
        const status = holder?.replicator.statusOf(node);
        const isCurrent = status?.ageMs != null && status.lagMs < CURRENT_LAG_MS && status.failure === undefined;
        return !isCurrent || !isOnline(this.#parts, node);
      });
      const reason = `it waits for ${behind.map((node) => nameOf(this.#parts, node)).join(', ')}`;
      const evidence = holder && (behind.length === 0 ? met() : pending(reason, LIMITS.lagAlertMs));
      return [
        storing,
        { ...common, kind: 'copied', evidence, dependsOn: behind.flatMap((node) => needsOfCopy(service, node)) },
      ];
    });
  }

  list(): readonly Problem[] {
    // The nodes at the main site report the problems of the whole mesh.
    const entries = isRemote(this.#parts.platform.members.self()) ? [] : this.#parts.sets.local.list('').entries;
    const ofMesh = [
      ...entries.flatMap(({ key, value }) => [...this.#waiting(key, value), ...this.#unprotected(key, value)]),
      ...lossProblems(this.#parts, entries),
    ];
    return [
      ...ofMesh.map((each): Problem => ({ ...each, scope: 'mesh' })),
      ...this.#guarded(),
      ...this.#outdated(),
      ...this.#unavailable(),
      ...this.#damaged(),
      ...this.#lagging(),
      ...this.#disk(),
    ];
  }

  /**
   * Returns the advice `first`, which keeps the holder's data, followed by the best alternative. No alternative is
   * offered until the copies have been compared.
   */
  #withRescue(first: Advice | string, service: string, record: VolumeSet): Advice {
    if (!this.#newest.has(service)) return advise`${first}.`;
    const newest = canMove(record) ? this.#newest.get(service) : undefined;
    const other = rescue(this.#parts, service, record, newest);
    return other === undefined ? advise`${first}.` : advise`${first}, or ${other}.`;
  }

  #waiting(service: string, record: VolumeSet): readonly Problem[] {
    const parts = this.#parts;
    const now = parts.platform.clock.now().mono;
    const since = this.#offlineSince.get(service) ?? now;
    this.#offlineSince.delete(service);
    if (isOnline(parts, record.holder) || isEmpty(record)) return [];
    this.#offlineSince.set(service, since);
    const isWanted = parts.plans.get(service)?.use === 'running' && memberOf(parts, record.holder) !== undefined;
    const nodes = { other: this.#withDevices.get(service), newest: this.#newest.get(service) };
    const question = isWanted ? movedDevicesProblem(parts, service, record, nodes) : undefined;
    if (question !== undefined) return now - since < LIMITS.silenceMsMin ? [] : [question];
    if (now - since < (needsNoLease(record) ? LIMITS.silenceMsMin : LIMITS.waitingGraceMs)) return [];
    if (memberOf(parts, record.holder) === undefined) return [this.#orphaned(service, record)];
    // It may be running there, and no other node could take it over.
    if (isNodeSet(service) || (parts.plans.get(service)?.on.length === 1 && mayBeAway(parts.platform, record.holder)))
      return [];
    const { use, devices = [], candidates = [], awaitingDevice = [] } = parts.plans.get(service) ?? {};
    // The services feature reports an app that is out of reach together with its devices.
    if (use === 'running' && devices.length > 0 && candidates.length === awaitingDevice.length) return [];
    const holder = nameOf(parts, record.holder);
    const isRebooting =
      record.rebootSnapshot !== undefined && now - since < LIMITS.rebootWaitMs + LIMITS.waitingGraceMs;
    if (isRebooting && use === 'running') {
      const text = `service ${service} waits for ${holder} to reboot`;
      const next = `If ${holder} stays away for ${formatDuration(LIMITS.rebootWaitMs)}, the service fails over without a loss.`;
      return [
        { ...waitingFor(service, record.holder), severity: 'warning', text, summary: `waiting for ${holder}`, next },
      ];
    }
    const problem = {
      ...waitingFor(service, record.holder),
      spare: this.#spares.get(service),
      ...this.#withRescue(`Bring ${holder} back`, service, record),
    };
    if (use !== 'running') {
      const text = `the volumes of ${service}, which is not running, are on ${holder}, which is offline`;
      return [
        { ...problem, isOutage: false, severity: 'warning', text, summary: `not running, with volumes on ${holder}` },
      ];
    }
    const why = whyPinned(parts, service, record) ?? whyNoTakeover(record);
    const mayStillRun = needsNoLease(record) && memberOf(parts, record.holder)?.liveness === 'down';
    const doubt = mayStillRun ? `. If ${holder} has only lost its network, the service still runs there` : '';
    const text = `service ${service} waits for ${holder}, which holds its volumes: ${why}${doubt}`;
    return [
      {
        ...problem,
        severity: now - since < LIMITS.waitingGraceMs ? 'warning' : 'critical',
        text,
        summary: `waiting for the volumes on ${holder}: ${why}`,
      },
    ];
  }

  #orphaned(service: string, record: VolumeSet): Problem {
    const holder = nameOf(this.#parts, record.holder);
    const substitute = isNodeSet(service) ? substituteOf(this.#parts, service) : undefined;
    if (substitute !== undefined) {
      const text = `the volumes ${service} of the former ${holder} are unused: its replacement has ${substitute}`;
      const advice = adviceForLostNodeSet(this.#parts, service);
      return { code: 'VOLUME_WAITING', severity: 'warning', subject: service, text, ...advice };
    }
    const summary = `volumes are on ${holder}, which is no longer a member`;
    return {
      ...waitingFor(service, record.holder),
      text: `service ${service} does not run: its ${summary}`,
      summary: `the ${summary}`,
      spare: this.#spares.get(service),
      plain: { headline: `${holder} has left the mesh` },
      ...this.#adviceForOrphaned(service, record),
    };
  }

  #adviceForOrphaned(service: string, record: VolumeSet): Advice {
    const parts = this.#parts;
    if (isNodeSet(service)) return adviceForLostNodeSet(parts, service);
    const newest = this.#newest.get(service);
    const useCopy = newest === undefined ? undefined : rescue(parts, service, record, newest);
    if (useCopy !== undefined) return advise`To go on, ${useCopy}.`;
    const standby = record.standbys.find((node) => memberOf(parts, node) !== undefined);
    const holder = nameOf(parts, record.holder);
    const isReplaced = parts.platform.members.online().some(({ name }) => name === holder);
    const lead = isReplaced ? `If ${holder} is being restored, wait. Otherwise mount` : 'No member has a copy. Mount';
    const first =
      standby === undefined
        ? `${lead} the old data disk on a node, whose volumes are then offered here`
        : advise`${nameOf(parts, standby)} cannot use its copy now. See ${volumeDetails(service)}`;
    return this.#withRescue(first, service, record);
  }

  #guarded(): readonly Problem[] {
    const parts = this.#parts;
    return this.#local.all().flatMap(({ set: { service, record, guard, lease }, holder }): Problem[] => {
      if (holder === undefined) return [];
      const self = nameOf(parts, record.holder);
      const successor = guard.supersededBy(record);
      if (successor !== undefined && record.isPinned) {
        const name = nameOf(parts, successor);
        const text = `service ${service} does not run here, because ${name} reports that its volumes were taken over`;
        const follow = followRemedy(name, self);
        const summary = `not running, because ${name} has taken over`;
        return [
          {
            ...waitingFor(service, successor),
            // Only the successor can report whether the service runs.
            isOutage: false,
            plain: {
              headline: `${name} says that it has taken over from ${self}`,
              step: `If you did that, let ${self} rejoin.`,
            },
            text,
            summary,
            ...advise`If you repaired the quorum, run ${follow}.`,
          },
        ];
      }
      const [awaited] = guard.awaited(record, lease.isCurrent);
      if (awaited === undefined || !guard.isOverdue) return [];
      const name = nameOf(parts, awaited);
      const text = `service ${service} waits for ${name}, which may have taken over while this node was off`;
      const resume: Remedy = { ...takeOver(parts, awaited, self), role: 'admin', node: self };
      const summary = `waiting for ${name}, which may have taken over`;
      const late = parts.platform.members
        .online()
        .find((each) => each.aid !== awaited && beforeRepair(parts).includes(each.name));
      const step =
        late === undefined ? advise`switch it off and run ${resume}` : `first let ${late.name} adopt the quorum repair`;
      return [
        {
          ...waitingFor(service, awaited),
          plain: { headline: `${self} is waiting to hear from ${name}`, data: `${name} may have newer data.` },
          text,
          summary,
          ...advise`Bring ${name} back, or ${step}.`,
        },
      ];
    });
  }

  #outdated(): readonly Problem[] {
    const { pool, platform } = this.#parts;
    if (!pool.hasLargeSectors) return [];
    const text = 'its file system for volumes has sectors over 4 KiB, and cannot receive copied files from other nodes';
    const { name } = platform.members.self();
    const reboot = remedy('repairs', `reboot --on ${name}`, ['act', { action: 'reboot', on: [name] }], {
      role: 'admin-key',
    });
    const advice = advise`Keep as much space free as the volumes use, and run ${reboot}, which converts it.`;
    return [{ code: 'VOLUME_POOL_OUTDATED', severity: 'warning', text, ...advice }];
  }

  #unprotected(service: string, record: VolumeSet): readonly Problem[] {
    const plan = this.#parts.plans.get(service);
    if (plan === undefined) return [];
    const wanted = Object.entries(plan.volumes);
    const single = wanted.filter(
      ([name, { copies }]) =>
        copies !== 1 && (record.volumes[name] === 'local' || (name in record.volumes && record.standbys.length === 0)),
    );
    if (single.length === 0 || memberOf(this.#parts, record.holder) === undefined) return [];
    const names = single.map(([name]) => `${service}/${name}`).join(', ');
    const text = `${nameOf(this.#parts, record.holder)} has the only copy of ${names}: ${whyPinned(this.#parts, service, record) ?? ''}`;
    const allowed = this.#parts.platform.members.list().filter(({ aid }) => plan.allowed.includes(aid));
    const isChosen = (node: string): boolean => node === record.holder || plan.on.includes(node);
    const hosts = allowed.filter(
      ({ aid, capabilities }) => capabilities?.sleeps !== true && (capabilities?.class !== 'edge' || isChosen(aid)),
    );
    // With one host, only a backup can protect the data, and the backups feature reports its lack.
    if (hosts.length < 2 || plan.use !== 'running') return [];
    const unprepared = hosts.find(({ aid }) => isOnline(this.#parts, aid) && !canReplicate(this.#parts, aid))?.name;
    const options = { role: 'admin-key' } as const;
    let advice = advise`See ${volumeDetails(service)}.`;
    if (unprepared !== undefined) advice = advise`Install btrfs-progs with ${preparation(this.#parts, unprepared)}.`;
    else if (!canMove(record))
      advice = advise`Run ${remedy('repairs', `service update ${service} --restart`, ['services.restart', { name: service }], options)}.`;
    return [
      {
        code: 'VOLUME_UNPROTECTED',
        severity: 'notice',
        subject: service,
        service,
        text,
        summary: `${nameOf(this.#parts, record.holder)} has the only copy`,
        dependsOn: hosts.map(({ aid }) => fact('online', aid)),
        ...advice,
      },
    ];
  }

  /** Whether this node has the disk that it should have, and neither a standby nor a backup can supply the volumes. */
  #hasNoOtherSource(service: string, record: VolumeSet): boolean {
    const { kind } = this.#parts.platform.dataDisk.status();
    if (kind === 'missing' || kind === 'unknown' || record.standbys.length > 0 || isNodeSet(service)) return false;
    return this.#newest.has(service) && rescue(this.#parts, service, record, undefined) === undefined;
  }

  #unavailable(): readonly Problem[] {
    const diskFailure = this.#diskFailure();
    return this.#local.all().flatMap(({ set: { service, record }, holder }): Problem[] => {
      if (holder === undefined) return [];
      const brokenMs = sinceBoot() - (holder.replicator.brokenSince ?? Infinity);
      const cause = diskFailure ?? (brokenMs >= LIMITS.diskFailureMs ? holder.failure?.text : undefined);
      if (cause === undefined) return [];
      const disk = `the data disk of ${nameOf(this.#parts, record.holder)}`;
      const first = diskFailure === undefined ? `Connect ${disk} if it is missing` : `Get ${disk} working`;
      // Until then, a standby may take over by itself.
      const isLasting = Math.max(brokenMs, this.#parts.pool.stalledMs - LIMITS.diskStallMs) >= LIMITS.waitingGraceMs;
      // A full disk still has its data, which a backup would replace by older data.
      const hasChoice = isLasting && (diskFailure === undefined || this.#newest.get(service) !== undefined);
      if (hasChoice && diskFailure === undefined && this.#hasNoOtherSource(service, record))
        return [lostVolumesProblem(this.#parts, service, cause)];
      return [
        {
          code: 'VOLUME_UNAVAILABLE',
          severity: 'critical',
          subject: service,
          service,
          text: `the volumes of ${service} are unavailable: ${cause}`,
          summary: 'the volumes are unavailable',
          spare: hasChoice ? this.#spares.get(service) : undefined,
          explains: [fact('storing', service)],
          dependsOn: [fact('disk', record.holder)],
          ...(hasChoice ? this.#withRescue(first, service, record) : advise`${first}.`),
        },
      ];
    });
  }

  #damaged(): readonly Problem[] {
    return this.#local.all().flatMap(({ set: { service, record, damage, currentPath }, holder }): Problem[] => {
      if (damage.length === 0 || currentPath === undefined) return [];
      const base = {
        code: 'VOLUME_DAMAGED',
        service,
        spare: holder && this.#spares.get(service),
        explains: [fact(holder === undefined ? 'copied' : 'storing', service)],
        subject: service,
        text: `its copy of ${service}'s volumes is damaged: ${describeDamage(damage)}`,
      };
      const disk = 'If this recurs, replace the disk.';
      if (holder === undefined) return [{ ...base, severity: 'warning', next: `The holder sends a new copy. ${disk}` }];
      // Until the comparison, it is unknown whether a standby has the files intact.
      if (!this.#newest.has(service))
        return [{ ...base, severity: 'critical', ...advise`See its copies with ${volumeDetails(service)}.` }];
      const standby = canMove(record) ? this.#newest.get(service) : undefined;
      if (standby !== undefined) {
        const advice = advise`Use another copy with ${move(this.#parts, service, standby)}; this one is then replaced. ${disk}`;
        return [{ ...base, severity: 'critical', ...advice }];
      }
      const restore = this.#parts.platform.restoreAdvice(service, 'damaged');
      const other = restore === undefined ? '; no backup is known' : advise`, or ${restore}`;
      return [{ ...base, severity: 'critical', ...advise`Delete or replace the damaged files${other}. ${disk}` }];
    });
  }

  #whyNoCopy(standby: string): string {
    const repairs = this.#parts.platform.node.ownStatus().mesh?.repairs ?? [];
    const isApart = repairs.some(({ kind, nodes }) => kind !== 'stalled' && nodes.includes(standby));
    return isApart ? 'it gets none until `robonet voters follow` has joined the two sides' : 'a transfer is under way';
  }

  #lagging(): readonly Problem[] {
    const earlier = this.#returnedAt;
    this.#returnedAt = new Map();
    return this.#local.all().flatMap(({ set: { service, record }, holder }) =>
      record.standbys.flatMap((node): Problem[] => {
        const { lagMs = 0, ageMs = null, failure } = holder?.replicator.statusOf(node) ?? {};
        if (lagMs < CURRENT_LAG_MS) return [];
        const name = nameOf(this.#parts, node);
        const subject = `${service} on ${name}`;
        const isUp = isOnline(this.#parts, node);
        if (!isUp || earlier.has(subject))
          this.#returnedAt.set(subject, earlier.get(subject) ?? (isUp ? sinceBoot() : null));
        const backForMs = sinceBoot() - (this.#returnedAt.get(subject) ?? -Infinity);
        const isCatchingUp = isUp && backForMs < LIMITS.lagAlertMs && holder?.failure === undefined;
        const common = {
          code: 'VOLUME_LAGGING',
          subject,
          service,
          explains: [fact('copied', service)],
          dependsOn: needsOfCopy(service, node),
        };
        if (isCatchingUp) {
          const summary = `the copy on ${name} is catching up`;
          return [
            { ...common, severity: 'notice', text: `${service}: ${summary}`, summary, next: `Leave ${name} on.` },
          ];
        }
        if (lagMs < LIMITS.lagWarningMs) return [];
        const cause = isUp ? (holder?.failure?.text ?? failure ?? this.#whyNoCopy(name)) : `${name} is offline`;
        const text = `the copy of ${service}'s volumes on ${name} is ${ageMs === null ? 'not up to date after ' : 'behind by '}${formatDuration(lagMs)}: ${cause}`;
        const severity = lagMs < LIMITS.lagAlertMs ? 'warning' : 'critical';
        const advice = advise`See ${volumeDetails(service)}. If the copy makes no progress, check the network and the disk of ${name}.`;
        return [{ ...common, severity, text, summary: `the copy on ${name} is behind`, ...advice }];
      }),
    );
  }

  /** Why no service can write to its volumes on this node. */
  #diskFailure(): string | undefined {
    const { pool } = this.#parts;
    if (isDiskHung(this.#parts)) return 'the disk that holds volumes does not respond';
    if (pool.isDiskFull || (pool.space?.freeBytes ?? Infinity) < FULL_BYTES)
      return 'the disk that holds volumes is full';
    return pool.hasFailed ? 'the disk that holds volumes is full or has failed' : undefined;
  }

  #disk(): readonly Problem[] {
    const { sets, platform } = this.#parts;
    if (sets.local.list('', { limit: 1 }).entries.length === 0) return [];
    const text = this.#diskFailure();
    const first = isDiskHung(this.#parts) ? 'Check its cable and power' : 'Free space on it, or check its cable';
    const next = `${first}. If that does not help, reboot the node.`;
    const cause = { dependsOn: [fact('mounted', platform.members.self().aid)], waitsForCause: true };
    const failed: Problem[] =
      text === undefined ? [] : [{ code: 'VOLUME_UNAVAILABLE', severity: 'critical', text, next, ...cause }];
    const low = lowSpace(
      this.#parts.pool.space,
      this.#local.all().map(({ set }) => set),
      this.#sizes,
    );
    const [problem] = [...low, ...failed].sort(worstFirst);
    if (problem === undefined) return [];
    return [
      { ...problem, explains: problem.severity === 'critical' ? [fact('disk', platform.members.self().aid)] : [] },
    ];
  }
}

/** Returns why no standby has taken over, although the voters and the app's settings allow it. */
function whyNoTakeover(record: VolumeSet): string {
  if (record.isPaused) return 'its agent stopped without handing them over';
  return acceptsLoss(record) ? 'no reachable copy is known to be recent enough' : NO_COMPLETE_STANDBY;
}

function waitingFor(service: string, node: string): Omit<Problem, 'text' | 'next'> {
  const links = { explains: [fact('storing', service)], dependsOn: [fact('online', node)] };
  return { code: 'VOLUME_WAITING', severity: 'critical', subject: service, service, isOutage: true, ...links };
}

function needsOfCopy(service: string, standby: string): readonly string[] {
  return [fact('online', standby), fact('disk', standby), fact('storing', service)];
}

function lastStandbyCopy(parts: Parts, name: string, { holder, standbys }: VolumeSet, node: string): Holding[] {
  const hasOtherCopy = [holder, ...standbys].some((other) => other !== node && isOnline(parts, other));
  if (hasOtherCopy || !standbys.includes(node)) return [];
  const text = `every other node with the volumes of ${name} is offline`;
  return [{ kind: 'volume', name, text, blocks: false, folder: name, next: `Run \`robonet volume show ${name}\`.` }];
}

export function holdingsOn(parts: Parts, node: string): readonly Holding[] {
  return [...volumesOn(parts, node), ...unreplicatedOn(parts, node)];
}

/**
 * Returns the volumes that a drain of the node affects. Volumes that can move block the drain until they have moved.
 * The others are listed as data that stays.
 */
function volumesOn(parts: Parts, node: string): readonly Holding[] {
  return parts.sets.local.list('').entries.flatMap(({ key: name, value }): Holding[] => {
    if (isEmpty(value)) return [];
    if (value.holder !== node) return lastStandbyCopy(parts, name, value, node);
    const { layout, awaitingDevice = [] } = parts.plans.get(name) ?? {};
    const staysWithDevice = awaitingDevice.length > 0 && layout?.nextHolder === undefined;
    const isStuck = !value.standbys.some((standby) => isOnline(parts, standby));
    if (canMove(value) && value.standbys.length > 0 && !staysWithDevice)
      return [
        {
          kind: 'volume',
          name,
          text: `the volumes of ${name} have not moved yet${isStuck ? ', because their standbys are offline' : ''}`,
          blocks: true,
          ...(isStuck && { isStuck }),
          movesTo: value.standbys
            .filter((standby) => isOnline(parts, standby))
            .map((standby) => nameOf(parts, standby)),
          next: `Run \`robonet volume show ${name}\`.`,
        },
      ];
    const why = staysWithDevice ? 'no other node has its device' : whyPinned(parts, name, value);
    const text = `the volumes of ${name} stay on ${nameOf(parts, node)}: ${why ?? ''}`;
    return [
      {
        kind: 'volume',
        name,
        text,
        blocks: false,
        folder: name,
        next: `To keep a copy, see \`robonet volume export --help\`.`,
      },
    ];
  });
}
