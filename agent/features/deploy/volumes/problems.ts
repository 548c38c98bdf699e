/** What volumes add to the mesh-wide list of problems, and to a drain. */
import { isInScheduledBackup } from './scheduled-backup.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { describeDamage, describeLoss, lossesOf } from './describe.ts';
import { canMove } from './holder.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import type { LocalVolumes } from './local-volumes.ts';
import { isOnline, memberOf, nameOf, type Parts } from './parts.ts';
import { isEmpty, type Loss, type VolumeSet } from './records.ts';
import { whyPinned } from './views.ts';
import { hasVotersForFailover, takeOverCommand, usableCopies } from './placement.ts';

export class Problems {
  readonly #parts: Parts;
  readonly #local: LocalVolumes;
  /** Since when each service's holder has been unreachable. */
  readonly #offlineSince = new Map<string, number>();

  /** For each service whose holder is in trouble, the name of the standby with the newest usable copy. A service has no entry until its copies were compared. */
  readonly #newest = new Map<string, string | undefined>();

  constructor(parts: Parts, local: LocalVolumes) {
    this.#parts = parts;
    this.#local = local;
  }

  async compareCopies(): Promise<void> {
    const parts = this.#parts;
    for (const { set, holder } of this.#local.all()) {
      const isInTrouble = !isOnline(parts, set.record.holder) || holder?.failure !== undefined || set.damage.length > 0;
      if (!isInTrouble) {
        this.#newest.delete(set.service);
        continue;
      }
      const [copy] = await usableCopies(parts, set.service, set.record);
      this.#newest.set(set.service, copy && nameOf(parts, copy.node));
    }
  }

  list(): readonly Problem[] {
    const { entries } = this.#parts.sets.local.list('');
    const ofMesh = entries.flatMap(({ key, value }) =>
      [
        ...lossesOf(value).map((loss) => this.#lost(key, loss)),
        ...this.#waiting(key, value),
        ...this.#unprotected(key, value),
      ].map((each): Problem => ({
        subject: key,
        ...each,
        scope: 'mesh',
      })),
    );
    return [
      ...ofMesh,
      ...this.#guarded(),
      ...this.#outdated(),
      ...this.#unavailable(),
      ...this.#damaged(),
      ...this.#lagging(),
      ...this.#space(),
    ];
  }

  #lost(service: string, loss: Loss): Problem {
    const node = nameOf(this.#parts, loss.node);
    const text = `service ${service} failed over and ${describeLoss({ ...loss, node })}`;
    const next = `${isOnline(this.#parts, loss.node) ? '' : `When ${node} is back, `}\`robonet volume snapshots ${service}\` lists them as unreplicated. Then run \`robonet volume dismiss ${service}\`.`;
    return {
      code: 'VOLUME_CHANGES_LOST',
      severity: 'critical',
      subject: `${service} ${String(loss.since)}`,
      text,
      next,
    };
  }

  #waiting(service: string, record: VolumeSet): readonly Problem[] {
    const parts = this.#parts;
    const now = parts.platform.clock.now().mono;
    const since = this.#offlineSince.get(service) ?? now;
    this.#offlineSince.delete(service);
    if (isOnline(parts, record.holder) || isEmpty(record)) return [];
    this.#offlineSince.set(service, since);
    if (now - since < (record.isPinned ? LIMITS.silenceMsMin : LIMITS.waitingGraceMs)) return [];
    if (memberOf(parts, record.holder) === undefined) return [this.#orphaned(service, record)];
    const holder = nameOf(parts, record.holder);
    const standby = canMove(record) ? this.#newest.get(service) : undefined;
    const rescue =
      record.isPinned || !hasVotersForFailover(parts, { holder: record.holder, standbys: [] })
        ? `switch it off and run ${takeOverCommand(parts, record.holder)} on ${standby ?? ''}`
        : `use the newest copy with \`robonet volume move ${service} --to ${standby ?? ''} --accept-loss\``;
    const next = `Bring ${holder} back${standby === undefined ? '' : `, or ${rescue}`}.`;
    if (parts.plans.get(service)?.use !== 'running') {
      const text = `the volumes of ${service}, which is not running, are on ${holder}, which is offline`;
      return [{ code: 'VOLUME_WAITING', severity: 'warning', text, next }];
    }
    const why =
      whyPinned(parts, service, record) ??
      (record.isPaused
        ? 'its agent stopped without handing them over'
        : 'no reachable copy is known to be recent enough');
    const text = `service ${service} waits for ${holder}, which holds its volumes: ${why}`;
    return [
      { code: 'VOLUME_WAITING', severity: now - since < LIMITS.waitingGraceMs ? 'warning' : 'critical', text, next },
    ];
  }

  #orphaned(service: string, { holder, standbys }: VolumeSet): Problem {
    const parts = this.#parts;
    const text = `service ${service} does not run: its volumes are on ${nameOf(parts, holder)}, which is no longer a member`;
    const problem = { code: 'VOLUME_WAITING', severity: 'critical', text } as const;
    const newest = this.#newest.get(service);
    if (newest !== undefined)
      return {
        ...problem,
        next: `Use the newest copy with \`robonet volume move ${service} --to ${newest} --accept-loss\`.`,
      };
    const standby = standbys.find((node) => memberOf(parts, node) !== undefined);
    if (standby !== undefined)
      return {
        ...problem,
        next: `${nameOf(parts, standby)} has a copy, but cannot use it now. See \`robonet volume show ${service}\`.`,
      };
    const next = `No member has a copy. Mount the old data disk on a node, and run \`robonet volume recover --on NODE\`. If that disk is lost too, see "A reinstalled node" in the guide to volumes.`;
    return { ...problem, next };
  }

  #guarded(): readonly Problem[] {
    const parts = this.#parts;
    return this.#local.all().flatMap(({ set: { service, record, guard, lease }, holder }): Problem[] => {
      if (holder === undefined) return [];
      const problem = { code: 'VOLUME_WAITING', severity: 'critical', subject: service } as const;
      const successor = guard.supersededBy(record);
      if (successor !== undefined && record.isPinned) {
        const name = nameOf(parts, successor);
        const text = `service ${service} does not run here, because ${name} reports that its volumes were taken over`;
        return [
          {
            ...problem,
            text,
            next: `If you repaired the quorum, run \`robonet voters follow ${name}\` on ${nameOf(parts, record.holder)}.`,
          },
        ];
      }
      const [awaited] = guard.awaited(record, lease.isCurrent);
      if (awaited === undefined || !guard.isOverdue) return [];
      const name = nameOf(parts, awaited);
      const text = `service ${service} waits for ${name}, which may have taken over while this node was off`;
      return [
        {
          ...problem,
          text,
          next: `Bring ${name} back, or switch it off and run ${takeOverCommand(parts, awaited)} on ${nameOf(parts, record.holder)}.`,
        },
      ];
    });
  }

  #outdated(): readonly Problem[] {
    const { pool, platform } = this.#parts;
    if (!pool.hasLargeSectors) return [];
    const text = 'its file system for volumes has sectors over 4 KiB, and cannot receive copied files from other nodes';
    const next = `Keep as much space free as the volumes use, and run \`robonet reboot --on ${platform.members.self().name}\`, which converts it.`;
    return [{ code: 'VOLUME_POOL_OUTDATED', severity: 'warning', text, next }];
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
    const canGetStandby = plan.allowed.length > 1 && plan.use === 'running';
    if (!canGetStandby && isInScheduledBackup(this.#parts.platform, service)) return [];
    const next = canGetStandby
      ? `Install btrfs-progs on at least two nodes that may run it, and run \`robonet service update ${service} --restart\`.`
      : 'No scheduled backup holds it yet. Schedule or run one with `robonet store backup`, or let a second node run the service.';
    return [{ code: 'VOLUME_UNPROTECTED', severity: 'notice', text, next }];
  }

  #unavailable(): readonly Problem[] {
    return this.#local.all().flatMap(({ set: { service, record }, holder }): Problem[] => {
      if (
        holder?.failure === undefined ||
        sinceBoot() - (holder.replicator.brokenSince ?? Infinity) < LIMITS.waitingGraceMs
      )
        return [];
      const { text, next: cure = `See \`robonet volume show ${service}\`.` } = holder.failure;
      const hasChoice = record.standbys.length > 0 && !record.isPinned && !cure.includes('--accept-loss');
      const advice = hasChoice
        ? `${cure} Or use a copy with \`robonet volume move ${service} --to NODE --accept-loss\`.`
        : cure;
      const next = advice.replace('--to NODE', `--to ${this.#newest.get(service) ?? 'NODE'}`);
      return [
        {
          code: 'VOLUME_UNAVAILABLE',
          severity: 'critical',
          subject: service,
          text: `the volumes of ${service} are unavailable: ${text}`,
          next,
        },
      ];
    });
  }

  #damaged(): readonly Problem[] {
    return this.#local.all().flatMap(({ set: { service, record, damage, currentPath }, holder }): Problem[] => {
      if (damage.length === 0 || currentPath === undefined) return [];
      const base = {
        code: 'VOLUME_DAMAGED',
        subject: service,
        text: `its copy of ${service}'s volumes is damaged: ${describeDamage(damage)}`,
      };
      const disk = 'If this recurs, replace the disk.';
      if (holder === undefined) return [{ ...base, severity: 'warning', next: `The holder sends a new copy. ${disk}` }];
      // Until the comparison, it is unknown whether a standby has the files intact.
      if (!this.#newest.has(service))
        return [{ ...base, severity: 'critical', next: `See its copies with \`robonet volume show ${service}\`.` }];
      const standby = canMove(record) ? this.#newest.get(service) : undefined;
      const cure =
        standby === undefined
          ? `Restore a backup with \`robonet store restore --from FOLDER --volume ${service}\`, or delete or replace the damaged files.`
          : `Use another copy with \`robonet volume move ${service} --to ${standby}\`; this one is then replaced.`;
      return [{ ...base, severity: 'critical', next: `${cure} ${disk}` }];
    });
  }

  #whyNoCopy(standby: string): string {
    const repairs = this.#parts.platform.node.ownStatus().mesh?.repairs ?? [];
    const isApart = repairs.some(({ kind, nodes }) => kind !== 'stalled' && nodes.includes(standby));
    return isApart ? 'it gets none until `robonet voters follow` has joined the two sides' : 'a transfer is under way';
  }

  #lagging(): readonly Problem[] {
    return this.#local.all().flatMap(({ set: { service, record }, holder }) =>
      record.standbys.flatMap((node): Problem[] => {
        const { lagMs = 0, ageMs = null, failure } = holder?.replicator.statusOf(node) ?? {};
        if (lagMs < LIMITS.lagWarningMs) return [];
        const name = nameOf(this.#parts, node);
        const cause = isOnline(this.#parts, node)
          ? (holder?.failure?.text ?? failure ?? this.#whyNoCopy(name))
          : `${name} is offline`;
        const text = `the copy of ${service}'s volumes on ${name} is ${ageMs === null ? 'not up to date after ' : 'behind by '}${formatDuration(lagMs)}: ${cause}`;
        const severity = lagMs < LIMITS.lagAlertMs ? 'warning' : 'critical';
        return [
          {
            code: 'VOLUME_LAGGING',
            severity,
            subject: `${service} on ${name}`,
            text,
            next: `robonet volume show ${service}`,
          },
        ];
      }),
    );
  }

  #space(): readonly Problem[] {
    const { space } = this.#parts.pool;
    if (space === undefined || this.#parts.sets.local.list('', { limit: 1 }).entries.length === 0) return [];
    const lowBytes = Math.max(2 * space.reserveBytes, Math.min(space.totalBytes / 10, LIMITS.ampleBytes));
    if (space.freeBytes >= lowBytes) return [];
    const text = `the disk that holds volumes has only ${formatBytes(space.freeBytes)} free`;
    const next = 'Free space on it, or move a service with `robonet volume move SERVICE --to NODE`.';
    return [
      {
        code: 'VOLUME_DISK_LOW',
        severity: space.freeBytes < Math.max(2 * space.reserveBytes, lowBytes / 2) ? 'critical' : 'warning',
        text,
        next,
      },
    ];
  }
}

function lastStandbyCopy(parts: Parts, name: string, { holder, standbys }: VolumeSet, node: string): Holding[] {
  const hasOtherCopy = [holder, ...standbys].some((other) => other !== node && isOnline(parts, other));
  if (hasOtherCopy || !standbys.includes(node)) return [];
  const text = `every other node with the volumes of ${name} is offline`;
  return [{ kind: 'volume', name, text, blocks: false, folder: name, next: `Run \`robonet volume show ${name}\`.` }];
}

/** Volumes that can move block a drain until they have. The others are named as data that stays. */
export function holdingsOn(parts: Parts, node: string): readonly Holding[] {
  return parts.sets.local.list('').entries.flatMap(({ key: name, value }): Holding[] => {
    if (isEmpty(value)) return [];
    if (value.holder !== node) return lastStandbyCopy(parts, name, value, node);
    if (canMove(value) && value.standbys.length > 0)
      return [
        {
          kind: 'volume',
          name,
          text: `the volumes of ${name} have not moved yet`,
          blocks: true,
          next: `Run \`robonet volume show ${name}\`.`,
        },
      ];
    const text = `the volumes of ${name} stay on ${nameOf(parts, node)}: ${whyPinned(parts, name, value) ?? ''}`;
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
