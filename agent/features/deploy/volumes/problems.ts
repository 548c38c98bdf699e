/** What volumes add to the mesh-wide list of problems, and to a drain. */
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

export class Problems {
  readonly #parts: Parts;
  readonly #local: LocalVolumes;
  /** Since when each service's holder has been unreachable. */
  readonly #offlineSince = new Map<string, number>();

  constructor(parts: Parts, local: LocalVolumes) {
    this.#parts = parts;
    this.#local = local;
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
    return [...ofMesh, ...this.#unavailable(), ...this.#damaged(), ...this.#lagging(), ...this.#space()];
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
    if (isOnline(parts, record.holder) || isEmpty(record) || parts.demandOf?.(service)?.isRunning !== true) return [];
    this.#offlineSince.set(service, since);
    if (now - since < LIMITS.waitingGraceMs) return [];
    const holder = nameOf(parts, record.holder);
    if (memberOf(parts, record.holder) === undefined) return [this.#orphaned(service, record)];
    const standby = record.isPinned ? undefined : record.standbys.find((node) => isOnline(parts, node));
    const why =
      whyPinned(parts, service, record) ??
      (record.isPaused
        ? 'its agent stopped without handing them over'
        : 'no reachable copy is known to be recent enough');
    const choice = `, or compare the copies with \`robonet volume list\` and run \`robonet volume move ${service} --to ${nameOf(parts, standby ?? '')} --accept-loss\``;
    const text = `service ${service} waits for ${holder}, which holds its volumes: ${why}`;
    return [
      {
        code: 'VOLUME_WAITING',
        severity: 'critical',
        text,
        next: `Bring ${holder} back${standby === undefined ? '' : choice}.`,
      },
    ];
  }

  #orphaned(service: string, { holder, standbys }: VolumeSet): Problem {
    const standby = standbys.find((node) => memberOf(this.#parts, node) !== undefined);
    const text = `service ${service} does not run: its volumes are on ${nameOf(this.#parts, holder)}, which is no longer a member`;
    const next =
      standby === undefined
        ? `No member has a copy. Run \`robonet service stop ${service}\` and \`robonet volume remove ${service}\`, then restore a backup or import the data.`
        : `Use a copy with \`robonet volume move ${service} --to ${nameOf(this.#parts, standby)} --accept-loss\`.`;
    return { code: 'VOLUME_WAITING', severity: 'critical', text, next };
  }

  #unprotected(service: string, record: VolumeSet): readonly Problem[] {
    const wanted = Object.entries(this.#parts.demandOf?.(service)?.volumes ?? {});
    const single = wanted.filter(
      ([name, { copies }]) =>
        copies !== 1 && (record.volumes[name] === 'local' || (name in record.volumes && record.standbys.length === 0)),
    );
    if (single.length === 0 || memberOf(this.#parts, record.holder) === undefined) return [];
    const names = single.map(([name]) => `${service}/${name}`).join(', ');
    const text = `${nameOf(this.#parts, record.holder)} has the only copy of ${names}: ${whyPinned(this.#parts, service, record) ?? ''}`;
    const allowed = this.#parts.platform.members
      .list()
      .filter(({ aid }) => this.#parts.demandOf?.(service)?.allows(aid) === true);
    const next =
      allowed.length > 1
        ? `Install btrfs-progs on at least two nodes that may run it, and run \`robonet service update ${service} --restart\`.`
        : 'Let a second node run the service, or schedule a backup with `robonet store backup`.';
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
      const next = hasChoice
        ? `${cure} Or use a copy with \`robonet volume move ${service} --to NODE --accept-loss\`.`
        : cure;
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
      const standby = record.isPinned ? undefined : record.standbys.find((node) => isOnline(this.#parts, node));
      const cure =
        standby === undefined
          ? `Restore a backup with \`robonet store restore --from FOLDER --volume ${service}\`, or delete or replace the damaged files.`
          : `Use another copy with \`robonet volume move ${service} --to ${nameOf(this.#parts, standby)}\`; this one is then replaced.`;
      return [{ ...base, severity: 'critical', next: `${cure} ${disk}` }];
    });
  }

  #lagging(): readonly Problem[] {
    return this.#local.all().flatMap(({ set: { service, record }, holder }) =>
      record.standbys.flatMap((node): Problem[] => {
        const { lagMs = 0, ageMs = null, failure } = holder?.replicator.statusOf(node) ?? {};
        if (lagMs < LIMITS.lagWarningMs) return [];
        const name = nameOf(this.#parts, node);
        const cause = isOnline(this.#parts, node)
          ? (holder?.failure?.text ?? failure ?? 'a transfer is under way')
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

/** Volumes that can move block a drain until they have. The others are named as data that stays. */
export function holdingsOn(parts: Parts, node: string): readonly Holding[] {
  return parts.sets.local.list('').entries.flatMap(({ key: name, value }): Holding[] => {
    if (value.holder !== node || isEmpty(value)) return [];
    const isInUse = parts.demandOf?.(name) !== undefined;
    if (isInUse && canMove(value) && value.standbys.length > 0)
      return [
        {
          kind: 'volume',
          name,
          text: `the volumes of ${name} have not moved yet`,
          blocks: true,
          next: `Run \`robonet volume show ${name}\`.`,
        },
      ];
    const text = `the volumes of ${name} stay on ${nameOf(parts, node)}: ${isInUse ? (whyPinned(parts, name, value) ?? '') : 'the service is stopped'}`;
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
