/** Connects services to the volumes feature, which starts only once a service has volumes. */
import type {
  ReadingCheck,
  TieCheck,
  VolumePlan,
  Volumes,
  VolumeState,
  VolumeUndo,
} from '#agent/features/deploy/volumes/public/interfaces.ts';
import type { KeptUpdate } from '#agent/features/deploy/volumes/public/records.ts';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Span } from '#agent/platform/definitions/undo-points.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { AttachedVolumes } from '#agent/platform/workloads/workloads.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { copyFromVolumes, moveIntoVolumes } from './conversions.ts';
import { deliverFiles } from './deliver-files.ts';
import { FormerVolumes } from './former-volumes.ts';
import { isOpenToManagers } from '../records/open-to-managers.ts';
import type { Assignment, Records } from '../records/records.ts';
import { Wait } from '#agent/features/deploy/volumes/public/wait.ts';
import { VOLUME_RECORDS } from '#agent/features/deploy/volumes/public/support.ts';
import { namesSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { isGlobal } from '../public/versions.ts';

export const hasVolumes = ({ volumes = {} }: ServiceSpec): boolean => Object.keys(volumes).length > 0;

export class VolumeLink {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #former: FormerVolumes;
  readonly #checkTie: TieCheck;
  readonly #checkReading: ReadingCheck;
  #volumes: Volumes | undefined;
  #onChange: (() => void) | undefined;

  constructor(platform: Platform, records: Records, checkTie: TieCheck, checkReading: ReadingCheck) {
    this.#checkTie = checkTie;
    this.#checkReading = checkReading;
    this.#platform = platform;
    this.#records = records;
    this.#former = new FormerVolumes(platform);
  }

  /** Sets the listener for changes of volumes. The listener is also called once the volumes feature has started. */
  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  /** The volumes feature's interface for disk space. Undefined in a mesh without volumes. */
  get space(): Volumes['space'] | undefined {
    return this.#volumes?.space;
  }

  states(): ReadonlyMap<string, VolumeState> {
    return this.#volumes?.states() ?? new Map();
  }

  liveFolders(): ReturnType<Volumes['liveFolders']> {
    return this.#volumes?.liveFolders() ?? [];
  }

  /** Passes the placement plans to the volumes feature. In a mesh without volumes, `plans` is not called. */
  follow(plans: () => ReadonlyMap<string, VolumePlan>): void {
    this.#volumes?.follow(plans());
  }

  /**
   * Starts the volumes feature if it is needed. `holderOf` returns undefined until this has resolved. `planned` holds
   * definitions that are not stored yet.
   */
  async connect(...planned: readonly ServiceSpec[]): Promise<void> {
    if (this.#doVolumesExist() || [...planned, ...this.#records.all().map(({ value }) => value.spec)].some(hasVolumes))
      await this.#use();
  }

  holderOf(name: string, spec: ServiceSpec): ReturnType<Volumes['holderOf']> {
    return hasVolumes(this.#withCurrentVolumes(name, spec)) ? this.#volumes?.holderOf(name) : undefined;
  }

  /** Returns the name of the volume set that a replica on this node uses. */
  setOf(name: string, spec = this.#records.definitions.local.get(name)?.value.spec): string {
    return isGlobal(spec) ? (this.#volumes?.ownSetOf(name) ?? name) : name;
  }

  /** Returns the names of all existing volume sets of a service. */
  setsOf(name: string): readonly string[] {
    return [...this.states().keys()].filter((set) => namesSet(name, set)).sort();
  }

  /**
   * Returns the id of a service's volumes, which changes when they are deleted and created again. Undefined without
   * replicated volumes.
   */
  idOf(name: string): string | undefined {
    return this.#volumes?.versionsOf(this.setsOf(name)[0] ?? name)?.id;
  }

  /** Calls `Volumes.sync` if the service's replica on this node has replicated volumes. */
  async sync(name: string): Promise<void> {
    const set = this.setOf(name);
    if (this.#volumes?.versionsOf(set) !== undefined) await this.#volumes.sync(set);
  }

  /** Calls `Volumes.replicate`. Returns true for a service without replicated volumes. */
  async replicate(name: string): Promise<boolean> {
    await this.connect();
    return this.#volumes?.versionsOf(name) === undefined || this.#volumes.replicate(name);
  }

  keptUpdateOf(set: string): KeptUpdate | undefined {
    return this.#volumes?.versionsOf(set)?.kept;
  }

  /** Calls `Volumes.keepUndoPoint` for the service's volumes. For a global service, `node` limits this to one node. */
  async keepUndoPoint(name: string, spec: ServiceSpec, by: Principal, node?: string): Promise<void> {
    if (!hasVolumes(spec)) return;
    const volumes = await this.#use();
    // An offline node of a global service takes its snapshot when it catches up.
    const isUp = (set: string): boolean =>
      this.#platform.members.get(volumes.holderOf(set)?.node ?? '')?.liveness === 'up';
    const isChanged = (set: string): boolean => node === undefined || volumes.holderOf(set)?.node === node;
    for (const set of isGlobal(spec) ? this.setsOf(name).filter(isUp).filter(isChanged) : [name])
      await volumes.keepUndoPoint(set, by);
  }

  async planUndo(span: Span, caller: ApiContext): Promise<VolumeUndo> {
    if (!this.#platform.featuresInUse().includes('volumes')) return { steps: [], skips: [] };
    return (await this.#use()).planUndo(span, caller);
  }

  async attach(assignment: Assignment): Promise<AttachedVolumes | Wait | undefined> {
    const { name, spec } = assignment;
    const current = this.#withCurrentVolumes(name, spec);
    if (!hasVolumes(current)) {
      await this.#copyFromVolumes(assignment);
      return this.#volumes?.detach(this.setOf(name, spec));
    }
    const volumes = await this.#use();
    const wait = isGlobal(spec) ? await this.#former.waitOf(name, volumes.states()) : undefined;
    if (wait !== undefined) return wait;
    const attached = await volumes.attach(this.setOf(name, spec), current.volumes ?? {});
    if (attached instanceof Wait) return attached;
    await this.moveIntoVolumes(assignment, attached);
    await this.#copyFromVolumes(assignment);
    await deliverFiles(this.#platform, this.#records, assignment, attached.paths);
    return attached;
  }

  /** See `moveIntoVolumes`. Call this before the snapshot to which a failed update returns. */
  moveIntoVolumes(assignment: Assignment, { paths }: AttachedVolumes): Promise<void> {
    return moveIntoVolumes(this.#platform, this.#records, assignment, paths);
  }

  async #copyFromVolumes(assignment: Assignment): Promise<void> {
    await this.connect();
    const set = this.setOf(assignment.name, assignment.spec);
    if (this.#volumes !== undefined)
      await copyFromVolumes(this.#platform, this.#records, this.#volumes, assignment, set);
  }

  /** Creates the record of a service's first volumes, which needs a quorum, while its earlier version still runs. */
  async reserve({ name, spec }: Assignment): Promise<Wait | undefined> {
    if (!hasVolumes(spec)) return undefined;
    const volumes = await this.#use();
    const set = this.setOf(name, spec);
    if (volumes.states().has(set)) return undefined;
    const wait = isGlobal(spec) ? await this.#former.waitOf(name, volumes.states()) : undefined;
    const attached = wait ?? (await volumes.attach(set, {}));
    return attached instanceof Wait ? attached : undefined;
  }

  /**
   * Returns the volumes feature if the assigned or the current version of the service has volumes, or an update of its
   * data is unsettled. Otherwise returns undefined.
   */
  async featureFor({ name, spec }: Assignment): Promise<Volumes | undefined> {
    if (hasVolumes(this.#withCurrentVolumes(name, spec))) return this.#use();
    if (!this.#doVolumesExist()) return undefined;
    // The leader reverts a failed update that added the first volumes, and need not wait until this node has undone it.
    const volumes = await this.#use();
    const set = this.setOf(name, spec);
    const { onTrial, kept } = volumes.versionsOf(set) ?? {};
    const isHeldHere = volumes.holderOf(set)?.node === this.#platform.members.self().aid;
    return isHeldHere && (onTrial ?? kept) !== undefined ? volumes : undefined;
  }

  #doVolumesExist(): boolean {
    return this.#platform.store.raw.local.list(VOLUME_RECORDS, { limit: 1 }).entries.length > 0;
  }

  /**
   * Returns `spec` with the volumes of the current definition added. An update may have turned a folder into a volume,
   * and the version that replaces a failed update still needs that data.
   */
  #withCurrentVolumes(name: string, spec: ServiceSpec): ServiceSpec {
    return { ...spec, volumes: { ...spec.volumes, ...this.#records.definitions.local.get(name)?.value.spec.volumes } };
  }

  async #use(): Promise<Volumes> {
    const volumes = await this.#platform.use('volumes');
    if (volumes === this.#volumes) return volumes;
    this.#volumes = volumes;
    volumes.provideTieCheck(this.#checkTie);
    volumes.provideReadingCheck(this.#checkReading);
    volumes.provideManagerCheck((app) => isOpenToManagers(this.#platform, this.#records, app));
    volumes.onChange(() => this.#onChange?.());
    this.#onChange?.();
    return volumes;
  }
}
