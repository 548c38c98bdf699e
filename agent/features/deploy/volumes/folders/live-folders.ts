/** Keeps each live folder of this node in step with its volume (docs/internals/volumes.md#live-folders). */
import { randomBytes } from 'node:crypto';
import { dirname, join } from 'node:path';
import { KeyedLock } from '#agent/platform/control/concurrency.ts';
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { Holder } from '../holder/holder.ts';
import type { LocalVolumes } from '../node/local-volumes.ts';
import { refused } from '../public/errors.ts';
import type { FolderClaim, LiveFolder } from '../public/live-folders.ts';
import { KEYS, removal, trialOf } from '../public/records.ts';
import { pathOf } from '../sets/contents.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { type FolderControl, isLeftOver, type Parts, servicePlanOf } from '../sets/parts.ts';
import { type FolderFacts, type FolderStep, nextFolderStep } from './next-step.ts';
import type { FolderMounts, FolderRecord } from './port.ts';

/** How long a step that has succeeded is not repeated. The repetition repairs a mount that somebody has removed. */
const REPEAT_MS = 10 * MINUTE;
const RETRY_MS = MINUTE / 2;

const setIdOf = ({ key }: FolderRecord): string => key.slice(0, key.indexOf('.'));
const volumeOf = ({ key }: FolderRecord): string => key.slice(key.indexOf('.') + 1);
const isMounted = ({ state, file }: FolderRecord): boolean =>
  file === '' && state !== 'claimed' && state !== 'returned';

/** The folders of some volumes of a set, or of all. */
interface Selection {
  readonly id: string;
  readonly volumes?: readonly string[] | undefined;
}

const covers = ({ id, volumes }: Selection, folder: FolderRecord): boolean =>
  setIdOf(folder) === id && volumes?.includes(volumeOf(folder)) !== false;

const isOnTrial = (set: LocalSet | undefined): boolean => set !== undefined && trialOf(set.record) !== undefined;

interface Observation {
  readonly step: FolderStep;
  readonly set?: LocalSet | undefined;
  readonly holder?: Holder | undefined;
  /** The folder of the volume, or '' unless this node has its present data. */
  readonly source: string;
}

export class LiveFolders implements FolderControl {
  /**
   * The beginning of each valid proof. It changes whenever an app's files are returned, because those may belong to
   * root, and an app must not be able to prepare a proof.
   */
  challenge = randomBytes(16).toString('hex');
  readonly #parts: Parts;
  readonly #local: LocalVolumes;
  readonly #mounts: FolderMounts;
  /** Serializes the calls for each key. Whoever holds a key never waits for a set's disk queue. */
  readonly #lock = new KeyedLock();
  #records: readonly FolderRecord[] = [];
  #loading: Promise<void> | undefined;
  /** By key, the last step and its source, and when it may be repeated. */
  readonly #attempts = new Map<string, { readonly what: string; readonly dueAt: number; readonly failure?: string }>();
  readonly #running = new Set<string>();
  readonly #closures = new Set<Selection>();
  /** The keys of the folders that stay closed until their trial has ended. */
  readonly #undoing = new Set<string>();

  constructor(parts: Parts, local: LocalVolumes, mounts: FolderMounts) {
    this.#parts = parts;
    this.#local = local;
    this.#mounts = mounts;
  }

  /** Starts the next step of each folder that has none running. */
  async round(): Promise<void> {
    await this.#load();
    for (const { key, path } of this.#records.filter((each) => !this.#running.has(each.key))) {
      const attempt = this.#attempts.get(key);
      const observed = this.#observe(key);
      // A repetition would count as a use of the folder during a trial.
      const isWatched = isOnTrial(observed.set) && attempt?.failure === undefined;
      if (attempt?.what === whatOf(observed) && (isWatched || this.#now < attempt.dueAt)) continue;
      this.#running.add(key);
      void this.#parts.platform.health
        .loop(`keeping ${path} in step with its volume`, LONG_ROUNDS)
        .run(() => this.#step(key))
        .finally(() => this.#running.delete(key));
    }
  }

  /** Returns the folders of a service, or of all services, as far as they are loaded. */
  list(service?: string): readonly LiveFolder[] {
    return this.#records.flatMap((record) => {
      const { key, path, original, conflict } = record;
      const { set, step } = this.#observe(key);
      if (set === undefined || step === 'forget' || (service ?? set.service) !== set.service) return [];
      const { what, failure } = this.#attempts.get(key) ?? {};
      const isOpen = what?.startsWith('show ') === true && failure === undefined;
      const states = {
        claimed: 'pending',
        adopting: 'pending',
        live: isOpen ? 'open' : 'closed',
        copied: 'copied',
      } as const;
      const isReturned = record.state === 'returned';
      const isReturning = record.state === 'returning' || (step === 'give-back' && failure === undefined);
      return {
        service: set.service,
        volume: volumeOf(record),
        path,
        isFile: record.file !== '' || undefined,
        state: isReturned ? 'returned' : isReturning ? 'returning' : states[record.state],
        original: original === '' ? undefined : join(dirname(path), original),
        journal: record.journal === '' ? undefined : path + record.journal,
        conflict: conflict || undefined,
        failure,
      };
    });
  }

  async currentList(service: string): Promise<readonly LiveFolder[]> {
    await this.#load();
    return this.list(service);
  }

  /** Records the folders of a running app. With `isComplete`, its other folders get their files back. */
  async claim({ service, folders, proof, isComplete }: FolderClaim): Promise<void> {
    await this.#load();
    // A deployment that nobody has waited for creates its volumes only when the app starts.
    const deadline = this.#now + MINUTE;
    const isAwaited = (): boolean => this.#local.find(service) === undefined && this.#parts.plans.has(service);
    while (isAwaited() && this.#now < deadline) await this.#parts.platform.clock.sleep(SECOND / 4);
    const { set } = this.#local.get(service);
    const planned = servicePlanOf(this.#parts, service)?.volumes ?? {};
    const unknown = folders.find(({ volume }) => !Object.hasOwn(planned, volume));
    if (unknown !== undefined) throw refused(`${service} uses no volume ${unknown.volume}`, 'Deploy it first.');
    if (!proof.startsWith(this.challenge))
      throw refused('the proof of ownership has expired', 'Run the command again.');
    try {
      for (const { volume, path, since, file } of folders) {
        const key = `${set.id}.${volume}`;
        await this.#lock.run(key, async () => {
          const known = this.#records.find((each) => each.key === key);
          if (known === undefined || !isMounted(known)) await this.#mounts.claim(key, path, proof, since, file);
          else if (known.path !== path) throw new Error(`${known.path} shows the volume ${volume} already`);
          else await this.#mounts.setUnwanted(key, false);
          if (file !== undefined) this.#attempts.delete(key);
          await this.#refresh();
        });
      }
      const others = this.#of(set).filter((each) => !folders.some(({ volume }) => volume === volumeOf(each)));
      for (const { key } of isComplete ? others : [])
        await this.#lock.run(key, () => this.#mounts.setUnwanted(key, true).then(() => this.#refresh()));
    } catch (error) {
      throw refused(messageOf(error), 'Remove that cause, and run the command again.');
    }
    await this.round();
  }

  async whileClosed<Result>(
    id: string,
    mayInterrupt: boolean,
    work: () => Promise<Result>,
    volumes?: readonly string[],
  ): Promise<Result> {
    const closure = { id, volumes };
    this.#closures.add(closure);
    try {
      await this.#load();
      for (const { key } of this.#records.filter((each) => covers(closure, each))) await this.#close(key, mayInterrupt);
      return await work();
    } finally {
      this.#closures.delete(closure);
    }
  }

  async watch(id: string): Promise<void> {
    await this.#load();
    for (const { key } of this.#of({ id }).filter(isMounted)) await this.#lock.run(key, () => this.#mounts.watch(key));
  }

  /** See `Volumes.endHostWrites`. */
  async endWrites(service: string): Promise<boolean> {
    await this.#load();
    const set = this.#local.find(service)?.set;
    if (set === undefined) return false;
    const { trial, groupTrial, epoch } = set.record;
    // The undo of a trial in an earlier epoch changes no data.
    const volumes = trial?.epoch === epoch ? undefined : (groupTrial?.group.volumes ?? []);
    let isWritten = false;
    const endWatch = async (key: string): Promise<void> => {
      this.#undoing.add(key);
      this.#attempts.delete(key);
      if (await this.#mounts.endWatch(key)) isWritten = true;
    };
    // All at once, so that no round closes a folder before its watch has ended.
    const mounted = this.#of({ id: set.id, volumes }).filter(isMounted);
    await Promise.all(mounted.map(({ key }) => this.#lock.run(key, () => endWatch(key))));
    return isWritten;
  }

  #close(key: string, mayInterrupt: boolean): Promise<void> {
    return this.#lock.run(key, async () => {
      if (!this.#records.some((each) => each.key === key && isMounted(each))) return;
      this.#attempts.delete(key);
      await this.#mounts.close(key, mayInterrupt).catch((error: unknown) => {
        throw refused(messageOf(error));
      });
    });
  }

  async #step(key: string): Promise<void> {
    let observed = this.#observe(key);
    try {
      await this.#lock.run(key, () => {
        observed = this.#observe(key);
        return this.#perform(key, observed);
      });
      const givesBack = observed.step === 'give-back';
      // A holder does one thing at a time.
      if (givesBack) await this.#lock.run(observed.set?.id ?? key, () => this.#giveBack(key));
      const dueAt = this.#now + (givesBack ? 0 : REPEAT_MS);
      // A closure that has begun meanwhile has undone the step.
      if (whatOf(this.#observe(key)) === whatOf(observed)) this.#attempts.set(key, { what: whatOf(observed), dueAt });
      else this.#attempts.delete(key);
    } catch (error) {
      this.#attempts.set(key, { what: whatOf(observed), dueAt: this.#now + RETRY_MS, failure: messageOf(error) });
      throw error;
    }
  }

  async #perform(key: string, { step, source }: Observation): Promise<void> {
    const mounts = this.#mounts;
    if (step === 'none') return;
    if (step === 'forget') await mounts.forget(key);
    else if (step === 'close') await mounts.close(key, true);
    else if (step === 'protect') await mounts.protect(key);
    else if (step === 'adopt') await mounts.adopt(key, source);
    else if (this.#isFile(key)) await mounts.noteCopy(key, source);
    else await mounts.show(key, source);
    await this.#refresh();
  }

  /** Until the copy begins, and after it has failed, the folder shows the volume. */
  async #giveBack(key: string): Promise<void> {
    const { step, holder, source } = this.#observe(key);
    if (step !== 'give-back' || holder === undefined) return;
    await this.#mounts.requireSpace(key, source);
    // The next round tries again.
    if (holder.activity !== null) return;
    await holder.whileStopped('returning the files of a folder', () =>
      this.#lock.run(key, async () => {
        try {
          await this.#mounts.giveBack(key, source, holder.epoch);
        } finally {
          this.challenge = randomBytes(16).toString('hex');
          await this.#refresh();
        }
      }),
    );
  }

  #observe(key: string): Observation {
    const { sets, platform, plans } = this.#parts;
    const folder = this.#records.find((each) => each.key === key);
    if (folder === undefined) return { step: 'none', source: '' };
    const id = setIdOf(folder);
    const volume = volumeOf(folder);
    const service = sets.local.list('').entries.find(({ value }) => value.id === id)?.key ?? '';
    const { set, holder } = this.#local.find(service) ?? {};
    if (!isOnTrial(set)) this.#undoing.delete(key);
    const isCurrent = set?.lease.isCurrent === true;
    const plan = plans.get(service);
    const source = set === undefined || holder === undefined ? '' : this.#sourceOf(set, volume);
    const isWholeSetDeleted = platform.store.at(KEYS.removed, removal).local.get(id) !== undefined;
    const hadVolume = isMounted(folder) || (folder.state === 'copied' && plan?.use === 'removed');
    const isVolumeDeleted = isCurrent && hadVolume && !Object.hasOwn(set.record.volumes, volume);
    const isClosed = this.#undoing.has(key) || this.#closures.values().some((each) => covers(each, folder));
    const step = nextFolderStep({
      ...folder,
      isFile: folder.file !== '',
      isDeleted: isWholeSetDeleted || isVolumeDeleted,
      isUsed: isCurrent && plan !== undefined ? !isLeftOver(plan) : undefined,
      isMovingIn: plan?.isMovingIn === true,
      hasNewEpoch: isCurrent && set.record.epoch !== folder.epoch,
      lease: set === undefined || holder === undefined || isClosed ? 'none' : this.#leaseOf(set, holder, source),
    });
    return { step, set, holder, source };
  }

  #sourceOf(set: LocalSet, volume: string): string {
    const { volumes, epoch, pendingImport } = set.record;
    const kind = Object.hasOwn(volumes, volume) ? volumes[volume] : undefined;
    if (kind === undefined || pendingImport?.epoch === epoch) return '';
    if (kind === 'local') return this.#parts.pool.missingFolder() === undefined ? pathOf(set, volume, kind) : '';
    return set.currentPath === undefined || this.#parts.pool.hasFailed ? '' : pathOf(set, volume, kind);
  }

  #leaseOf(set: LocalSet, holder: Holder, source: string): FolderFacts['lease'] {
    // The folder stays as it is while a restarted agent finds its data and its lease.
    const isStarting = set.lease.deadline === undefined || (source === '' && !set.copy.isLoaded);
    if (isStarting && holder.isNew) return 'unknown';
    if (source === '') return 'none';
    return holder.mayWrite ? 'valid' : 'ended';
  }

  #of(selection: Selection): readonly FolderRecord[] {
    return this.#records.filter((each) => covers(selection, each));
  }

  #isFile(key: string): boolean {
    return this.#records.some((each) => each.key === key && each.file !== '');
  }

  #load(): Promise<void> {
    this.#loading ??= this.#refresh().catch((error: unknown) => {
      this.#loading = undefined;
      throw error;
    });
    return this.#loading;
  }

  #refresh(): Promise<void> {
    return this.#lock.run('', async () => {
      this.#records = await this.#mounts.list();
    });
  }

  get #now(): number {
    return this.#parts.platform.clock.mono();
  }
}

const whatOf = ({ step, source }: Observation): string => `${step} ${source}`;
