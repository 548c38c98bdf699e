/** Schedules and the results of runs, kept in the key-value store so that every node can report them. */
import { hash } from 'node:crypto';
import * as z from 'zod';
import { authorSchema } from '#agent/platform/authority/author.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { describePrincipal, type Principal } from '#agent/platform/contract/principal.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { isTimeZone } from '#core/node/time-zone.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { DAY } from '#core/time/time.ts';
import type { Write } from '#mesh/store/types.ts';
import {
  type Destination,
  drill,
  type Drill,
  lastRestore,
  type Outcome,
  scheduleOptions,
  scheduleSettings,
  type UnrecordedRun,
} from '../model/schemas.ts';
import { fromStored, hasFormerDefault } from '../public/migrations.ts';
import { describePolicy, storedKeep } from '../model/history.ts';
import { ANY_NODE, NODE_GONE, RECOVERY_KEY, SCHEDULES, SERVICE_DEFINITIONS } from '../model/keys.ts';
import { errors } from '../storage/errors.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import { withSample } from '../model/space.ts';
import { describeTiming } from '../model/timing.ts';
import { isRemoteAddress } from '../storage/address.ts';
import { rotatedKeyIdOf } from './inheritance.ts';
import { type Location, location, type Result, RESULTS, Results } from './results.ts';

const TEXT_CHARACTERS_MAX = 500;

export const schedule = z.object({
  ...location.shape,
  ...scheduleSettings.shape,
  /** The schedule's own count of runs. The stored `keep` is that of `storedKeep`, which its author has signed. */
  keepRuns: scheduleSettings.shape.keep.optional(),
  author: authorSchema,
});
export type Schedule = z.infer<typeof schedule>;
export const toStored = <Own extends Omit<Schedule, 'author'>>(own: Own): Own => ({
  ...own,
  keep: storedKeep(own),
  keepRuns: own.keep,
});
const restore = lastRestore.extend({ isByAdmin: z.boolean().optional() });

/** Returns the key of a backup's schedule and result. A remote target has the same key from every node. */
export const keyOf = ({ host, path }: Pick<Location, 'host' | 'path'>): string =>
  hash('sha256', `${isRemoteAddress(path, true) ? ANY_NODE : host}\n${path}`, 'hex').slice(0, 24);
const subjectOf = (planned: Omit<Schedule, 'author'>): string =>
  `backup ${keyOf(planned)} ${planned.everyMs} ${storedKeep(planned)}`;
const deletionOf = (key: string): Write<unknown>[] =>
  [SCHEDULES, RESULTS].map((prefix) => ({ kind: 'delete', key: prefix + key }));

type Runs = Pick<Result, 'lastGood' | 'lastFailure' | 'damage'>;
const NO_RUNS: Runs = { lastGood: null, lastFailure: null };

/**
 * Returns a backup's record after a run. An unattended run keeps the findings of earlier runs, which nobody may have
 * seen yet. Damage that a restore has found stays until a run has read everything back.
 */
function runsAfter(known: Destination | undefined, outcome: Outcome, at: number, isUnattended: boolean): Runs {
  const { isVerified = false } = 'good' in outcome ? outcome.good : outcome.failure;
  const damage = isVerified ? undefined : known?.damage;
  if ('failure' in outcome) {
    const cause = outcome.failure.cause.slice(0, TEXT_CHARACTERS_MAX);
    const next = outcome.failure.next.slice(0, TEXT_CHARACTERS_MAX);
    const losses = outcome.failure.losses ?? known?.lastFailure?.losses;
    const lastFailure = { ...outcome.failure, cause, next, ...(losses && { losses }), at };
    return { lastGood: known?.lastGood ?? null, lastFailure, ...(damage && { damage }) };
  }
  const earlier = isUnattended ? known?.lastGood : undefined;
  const findings = {
    repaired: outcome.good.repaired + (earlier?.repaired ?? 0),
    vanished: outcome.good.vanished + (earlier?.vanished ?? 0),
    wasEmptied: outcome.good.wasEmptied || earlier?.wasEmptied === true,
  };
  const space = outcome.good.space && withSample(outcome.good.space, known?.lastGood?.space, at);
  const lastGood = { ...outcome.good, ...findings, ...(space && { space }), at };
  return { lastGood, lastFailure: null, ...(damage && { damage }) };
}

export class Registry {
  readonly results: Results;
  /**
   * The results of backup drills, by `APP/TARGET_ID`, so that the drills of one schedule do not replace those of
   * another.
   */
  readonly drills: FeatureStore<Drill>;
  /** The outcome of the last whole restore, under the empty key. */
  readonly restore: FeatureStore<z.infer<typeof restore>>;
  readonly #platform: Platform;
  readonly #recoveryKey: FeatureStore<string>;
  readonly #schedules: FeatureStore<Schedule>;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.drills = platform.store.at('trusted/drills/', drill).cached();
    this.restore = platform.store.at('trusted/restore', restore);
    this.#recoveryKey = platform.store.at(RECOVERY_KEY, z.string());
    this.#schedules = platform.store.at(SCHEDULES, schedule).cached();
    this.results = new Results(platform);
  }

  schedules(): Schedule[] {
    return this.#schedules.local.list('').entries.map(({ value }) => fromStored(value));
  }

  recoveryKey(): string | null {
    return this.#recoveryKey.local.get('')?.value ?? null;
  }

  /** Returns the app's latest backup drill. A failed drill of a scheduled target takes precedence. */
  drillOf(app: string): Drill | undefined {
    const { entries } = this.drills.local.list(`${app}/`);
    const drills = entries.toSorted((a, b) => b.revision - a.revision).map(({ value }) => value);
    return drills.find(({ ok, target }) => !ok && this.#isScheduled(target)) ?? drills[0];
  }

  /**
   * Records a backup drill's result. Deletes the drills of apps that are not in `apps`, and this app's earlier drills
   * of targets without a schedule.
   */
  async recordDrill(name: string, result: Omit<Drill, 'at'>, apps: readonly string[], by: Principal): Promise<void> {
    const at = await this.#platform.clock.agreedWall();
    const own = `${name}/${keyOf({ host: ANY_NODE, path: result.target })}`;
    await this.drills.as(by).put(own, { ...result, text: result.text.slice(0, TEXT_CHARACTERS_MAX), at });
    for (const { key, value } of this.drills.local.list('').entries) {
      const [app = ''] = key.split('/');
      const isReplaced = app === name && key !== own && !this.#isScheduled(value.target);
      if (isReplaced || !apps.includes(app)) await this.drills.as(by).delete(key);
    }
  }

  /**
   * Returns the backups at `target`, or without a target those that have a good run. If none has, returns the scheduled
   * backups whose run failed, which may have saved some apps.
   */
  readable(target: string | undefined): Destination[] {
    const all = this.list();
    if (target !== undefined) return all.filter(({ path }) => path === target);
    const proven = all.filter(({ lastGood }) => lastGood !== null);
    return proven.length > 0
      ? proven
      : all.filter(({ schedule, lastFailure }) => schedule !== null && lastFailure !== null);
  }

  list(): Destination[] {
    return this.#locations().flatMap((each) => this.find(each) ?? []);
  }

  find(where: Location): Destination | undefined {
    const planned = this.#schedules.local.get(keyOf(where))?.value;
    const last = this.results.get(keyOf(where));
    if (planned === undefined && last === undefined) return undefined;
    const lastGood = last?.lastGood ?? null;
    const failedDrills = this.#failedDrillsOf(where.path);
    return {
      host: this.#hostNameOf(where),
      path: where.path,
      ...(last?.disk !== undefined && { disk: last.disk }),
      schedule:
        planned === undefined
          ? null
          : {
              everyMs: planned.everyMs,
              keep: fromStored(planned).keep,
              ...scheduleOptions.parse(planned),
              systemDisk: planned.systemDisk,
              ...(hasFormerDefault(planned) && { hasFormerDefault: true }),
              author: describePrincipal(planned.author),
              since: planned.author.at,
              ended: this.whyEnded(planned),
            },
      lastGood: lastGood !== null && this.#needsFormerKey(where) ? { ...lastGood, needsFormerKey: true } : lastGood,
      lastFailure: last?.lastFailure ?? null,
      ...(last?.damage && { damage: last.damage }),
      ...(failedDrills.length > 0 && { failedDrills }),
    };
  }

  /**
   * Returns the location of the known backup at this host and path, even if that node has left the mesh. Throws if
   * there is none.
   */
  named(host: string, path: string): Location {
    const known = this.#locations().filter((each) => each.path === path);
    const current = known.find((each) => this.#hostNameOf(each) === host);
    if (current !== undefined) return current;
    const aid = known.some(({ hostName }) => hostName === host) ? undefined : this.#platform.members.find(host).aid;
    const found = known.find((each) => each.host === aid || each.hostName === host);
    if (found === undefined) throw new Fault(errors.backupNotFound, `no backup to ${path} on ${host} is known`);
    return found;
  }

  /**
   * Returns why the schedule may no longer run, or null. A backup reads the file store's key, which only admins may do.
   * A schedule that a node authored and the voters approved lasts while that node may start work.
   */
  whyEnded(planned: Schedule): string | null {
    const { author, host } = planned;
    if (host !== ANY_NODE && this.#platform.members.get(host) === undefined) return NODE_GONE;
    const { role, ended, isVerified } = this.#platform.authority.rightsOf(author, subjectOf(planned));
    return (
      ended ??
      (role === 'viewer' || (role === 'user' && author.key !== undefined && isVerified)
        ? `${author.name} is not an admin`
        : null)
    );
  }

  /** Returns the backups whose latest result only this node has. */
  unrecorded(): UnrecordedRun[] {
    return [...this.results.unrecorded().values()].flatMap((where) => {
      const backup = this.find(where);
      return backup === undefined ? [] : [{ backup, text: this.results.describeWait() }];
    });
  }

  /**
   * Records the start or the outcome of a run. Returns false if there is no quorum, so that only this node has the
   * outcome for now. A failure is not recorded for a folder with no schedule and no earlier run, which is probably
   * mistyped.
   */
  async record(place: Location, outcome: Outcome | undefined, isUnattended: boolean, by: Principal): Promise<boolean> {
    const at = await this.#platform.clock.agreedWall();
    const present = await this.#diskOf(place);
    const known = this.find(place);
    const disk = present ?? known?.disk;
    const where = { ...location.parse(place), ...(disk !== undefined && { disk }) };
    const isWanted = outcome === undefined ? known === undefined : 'good' in outcome || known !== undefined;
    if (!isWanted) return true;
    const runs = outcome === undefined ? NO_RUNS : runsAfter(known, outcome, at, isUnattended);
    if (!(await this.results.put(keyOf(where), { ...where, ...runs }, by))) return false;
    const { stored } = this.results;
    const byHand = stored.local.list('').entries.filter(({ key }) => this.#schedules.local.get(key) === undefined);
    for (const { key } of byHand.toSorted((a, b) => b.revision - a.revision).slice(LIMITS.destinationsMax))
      await stored.as(by).delete(key);
    return true;
  }

  /**
   * Records damage that a restore has found in the backup at `place`. If the mesh knows no backup there, marks those
   * with the same path on other hosts, because a client can read a disk through its node.
   */
  async recordDamage(place: Location, text: string, by: Principal): Promise<void> {
    const damage = { at: await this.#platform.clock.agreedWall(), text: text.slice(0, TEXT_CHARACTERS_MAX) };
    const atPath = this.#locations().filter(({ path }) => path === place.path);
    const exact = atPath.filter((each) => keyOf(each) === keyOf(place));
    for (const where of exact.length > 0 ? exact : atPath)
      await this.results.put(keyOf(where), { ...where, ...NO_RUNS, ...this.results.get(keyOf(where)), damage }, by);
  }

  /**
   * Requests approval for a schedule, and returns the request's ID, or null in a dry run. The node writes as root, so a
   * person must approve, as for `file put`.
   */
  async requestSchedule(
    settings: Omit<Schedule, 'author'>,
    principal: Principal,
    isDryRun: boolean,
  ): Promise<string | null> {
    const { everyMs, timeOfDay } = settings;
    if (timeOfDay != null && everyMs % DAY !== 0)
      throw new Fault(ERROR_CODE.invalidCommandLine, `a backup every ${formatLimit(everyMs)} has no time of day`, {
        next: 'Choose an interval of whole days, such as 1d.',
      });
    if (timeOfDay != null && !isTimeZone(timeOfDay.timezone))
      throw new Fault(ERROR_CODE.invalidCommandLine, `the time zone ${timeOfDay.timezone} is unknown`, {
        next: 'Name one such as Europe/Oslo.',
      });
    const value = { ...settings, author: this.#platform.authority.sign(principal, subjectOf(settings)) };
    const ended = this.whyEnded(value);
    if (ended !== null)
      throw new Fault(ERROR_CODE.operatorNotPermitted, `the backup could not run: ${ended}`, {
        next: 'Schedule it as an admin.',
      });
    if (this.schedules().filter((other) => keyOf(other) !== keyOf(value)).length >= LIMITS.destinationsMax)
      throw new Fault(ERROR_CODE.invalidCommandLine, `a mesh has at most ${LIMITS.destinationsMax} scheduled backups`, {
        next: inTerminal('End one with `robonet backup run FOLDER --on NODE --off`.'),
      });
    if (isDryRun) return null;
    const reason = `back up the mesh to ${value.path} on ${value.hostName} ${describeTiming(value)}, keeping ${describePolicy(value)}`;
    const put = { kind: 'put', key: SCHEDULES + keyOf(value), value: toStored(value) } as const;
    return (await this.#platform.store.requestApproval({ writes: [put, ...this.#succession(value)] }, reason)).request;
  }

  /** Returns the existing schedule that a new schedule for this location would replace. */
  predecessorOf(next: Location): Schedule | undefined {
    const { credentials } = this.#platform.node;
    const inFolder = this.schedules().filter(({ path }) => path === next.path);
    const ofRemovedNode = inFolder.find(({ host }) => credentials.findRemoved(host)?.name === next.hostName);
    return ofRemovedNode ?? inFolder.find((each) => keyOf(each) === keyOf(next));
  }

  /**
   * Returns the writes with which a node takes over the schedule and the last result that a removed node of the same
   * name had for this folder.
   */
  #succession(next: Schedule): Write<unknown>[] {
    const former = this.predecessorOf(next);
    if (former === undefined || keyOf(former) === keyOf(next)) return [];
    const last = this.results.get(keyOf(next)) ?? this.results.get(keyOf(former));
    const value = { lastGood: null, lastFailure: null, ...last, ...location.parse(next) };
    return [...deletionOf(keyOf(former)), { kind: 'put', key: RESULTS + keyOf(next), value }];
  }

  /** Forgets a backup. Returns the ID of the approval request if a schedule must be ended, or else null. */
  async forget(where: Location, by: Principal): Promise<string | null> {
    const key = keyOf(where);
    this.results.dropUnrecorded(key);
    if (this.#schedules.local.get(key) === undefined)
      return this.results.stored
        .as(by)
        .delete(key)
        .then(() => null);
    const reason = `end the backups to ${where.path} on ${where.hostName}`;
    return (await this.#platform.store.requestApproval({ writes: deletionOf(key) }, reason)).request;
  }

  /** Returns the last name of the backup's node. The stored name is outdated if the node was renamed since. */
  #hostNameOf({ host, hostName }: Location): string {
    const { members, node } = this.#platform;
    const member = members.list().find(({ aid }) => aid === host);
    return member?.name ?? node.credentials.findRemoved(host)?.name ?? hostName;
  }

  /** Returns the name of the disk that holds the backup. Undefined unless this node has that disk. */
  async #diskOf({ host, path }: Location): Promise<string | undefined> {
    const mayBeOwnDisk = /^\/(?:mnt|media|srv)\//.test(path) && host === this.#platform.members.self().aid;
    if (!mayBeOwnDisk) return undefined;
    const disks = await this.#platform.use('disks').catch(() => undefined); // `status` reports a failed start
    return disks?.nameOf(path);
  }

  #needsFormerKey(where: Location): boolean {
    const key = this.#recoveryKey.local.get('');
    const lastGood = this.results.get(keyOf(where))?.lastGood;
    if (key === undefined || lastGood == null) return false;
    const { sealedTo, lacksSecrets, keyId } = lastGood;
    const rotatedKeyId = rotatedKeyIdOf(this.#platform);
    if (rotatedKeyId !== undefined && keyId !== rotatedKeyId) return true;
    const revision = this.results.stored.local.get(keyOf(where))?.revision ?? Infinity;
    // The result does not record the key of its run.
    if (sealedTo === undefined) return lacksSecrets === false && revision < key.revision;
    return sealedTo !== null && sealedTo !== key.value;
  }

  /** Returns the deployed apps whose last drill of this target has failed. */
  #failedDrillsOf(path: string): string[] {
    const failed = this.drills.local.list('').entries.filter(({ value }) => !value.ok && value.target === path);
    const apps = failed.map(({ key }) => key.slice(0, key.indexOf('/')));
    return apps.filter((app) => this.#platform.node.store.local.get(SERVICE_DEFINITIONS + app) !== undefined);
  }

  #isScheduled(target: string): boolean {
    return this.schedules().some(({ path }) => path === target);
  }

  #locations(): Location[] {
    const unrecorded = Array.from(this.results.unrecorded(), ([key, value]) => ({ key, value }));
    const entries = [
      ...this.results.stored.local.list('').entries,
      ...unrecorded,
      ...this.#schedules.local.list('').entries,
    ];
    return [...new Map(entries.map(({ key, value }) => [key, location.parse(value)])).values()];
  }
}
