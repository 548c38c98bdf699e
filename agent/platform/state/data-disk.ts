/**
 * `platform.dataDisk`: the disk that holds this node's bulk data. The choice is recorded in the state folder and a marker on the disk
 * itself, so neither an empty mount point nor another disk in its place is mistaken for it (docs/internals/disks.md).
 */
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ensureDirectory, replaceFile } from '#core/node/disk.ts';
import type { FeatureState } from './state.ts';
import type { StateFile } from './state-file.ts';
import { trySystemCall } from '#core/node/try-system-call.ts';

/**
 * The prefix of the skill that a node with a data disk announces. The start of the disk's UUID follows, or `mounted` if
 * the owner mounts it.
 */
export const DATA_DISK_SKILL = 'data-disk=';

const MARKER = 'data-disk';
/**
 * The prefix of an empty folder beside the marker, whose name holds the disk's ID, so that checking the ID reads no
 * file.
 */
const ID_PREFIX = 'id-';
/**
 * The prefix of an ID that was added later to a marker without one. Such a marker still matches a recorded choice that
 * has no ID.
 */
const ADDED_ID = 'added';

export interface ChosenDisk {
  readonly path: string;
  /** This node's folder on the disk. */
  readonly root: string;
  /**
   * The disk's ID, which is also stored on the disk. If the recorded choice has none, the volumes may be
   * elsewhere.
   */
  readonly id?: string | undefined;
  /** The file system's UUID, and the disk's model and size. Set only if the agent mounts the disk. */
  readonly device?: { readonly uuid: string; readonly name: string } | undefined;
  readonly hasImages?: boolean | undefined;
}

/** The disk chosen for bulk data. Null means the system disk. */
export type Choice = ChosenDisk | null;

export interface DiskMove {
  readonly id: string;
  /** The disk that the data moves from. Undefined if the record of the choice was lost. */
  readonly from?: Choice | undefined;
  readonly to: Choice;
  /**
   * How the data moves. `replace` and `adopt` continue without the former disk; with `adopt`, `to` is that disk at
   * another path.
   */
  readonly kind: 'copy' | 'replace' | 'adopt';
  /** The missing folder of volumes that the owner has given up. */
  readonly abandoned?: string | undefined;
  readonly bytes: number;
  /** The free space on the new disk when the move started. */
  readonly freeBytes: number;
  /** Why the move stopped before it had an operation. The former disk is still in use. */
  readonly failure?: string | undefined;
  /**
   * The former folders, which are to be deleted. Writing this field commits the move: from then on, `to` is the data
   * disk.
   */
  readonly vacated?: readonly string[] | undefined;
}

export interface MoveRequest {
  /** The path of the target disk, or null for the system disk. */
  readonly path: string | null;
  readonly replace: boolean;
}

export type DataDiskStatus =
  /** Bulk data is in the state folder. */
  | { readonly kind: 'system' }
  | { readonly kind: 'present' | 'missing'; readonly path: string }
  /** The record of the choice was lost. Treat it as missing. */
  | { readonly kind: 'unknown' };

export class DataDisk {
  readonly #stateDirectory: string;
  readonly #file: StateFile;
  readonly #moveFile: StateFile;
  readonly #nodeId: () => string;
  /** The cached choice of disk. Undefined until it has been read, and while its record is lost. */
  #choice: Choice | undefined;
  /** The cached move in progress, or null if there is none. Undefined until it has been read. */
  #move: DiskMove | null | undefined;

  constructor(stateDirectory: string, state: FeatureState, nodeId: () => string) {
    this.#stateDirectory = stateDirectory;
    this.#file = state.file({ name: 'data-disk.json', path: join(stateDirectory, 'data-disk.json'), isRebuilt: true });
    this.#moveFile = state.file({
      name: 'disk-move.json',
      path: join(stateDirectory, 'disk-move.json'),
      isCache: true,
    });
    this.#nodeId = nodeId;
  }

  /** The chosen data disk: null for the system disk, and undefined while the record of the choice is lost. */
  get choice(): Choice | undefined {
    if (this.move?.vacated !== undefined) return this.move.to;
    if (this.#choice !== undefined) return this.#choice;
    const { condition, value } = this.#file.readJson(parseChoice);
    if (value !== undefined) this.#file.recovered();
    this.#choice = condition === 'new' ? null : value;
    return this.#choice;
  }

  get move(): DiskMove | null {
    if (this.#move === undefined) this.#move = this.#moveFile.readJson(parseMove).value ?? null;
    return this.#move;
  }

  /** Whether the volumes are on the data disk, regardless of their own record. */
  get hasVolumes(): boolean {
    return this.choice?.id !== undefined || this.move?.vacated !== undefined;
  }

  /** Checks whether the data disk is present now. */
  status(): DataDiskStatus {
    const { choice } = this;
    if (choice === undefined) return { kind: 'unknown' };
    if (choice === null) return { kind: 'system' };
    return { kind: this.isPresent(choice) ? 'present' : 'missing', path: choice.path };
  }

  isPresent(disk: Choice): boolean {
    if (disk === null) return true;
    if (disk.id !== undefined) return existsSync(join(disk.root, ID_PREFIX + disk.id));
    const marker = readMarker(disk.root);
    return marker !== undefined && matches(marker, disk);
  }

  /** A feature's folder on the data disk, or its folder in the state folder if none is chosen. Undefined while the disk is missing. */
  folder(feature: string): string | undefined {
    const status = this.status();
    if (status.kind === 'missing' || status.kind === 'unknown') return undefined;
    return this.folderOn(status.kind === 'system' ? null : status.path, feature);
  }

  /** Where the feature's folder would be if this disk were chosen. Null is the system disk. */
  folderOn(path: string | null, feature: string): string {
    return join(path === null ? join(this.#stateDirectory, 'features') : this.#rootOn(path), feature);
  }

  /** Whether the disk at this path is the chosen one. While the record is lost, any that this node has used counts. */
  isChosenAt(path: string): boolean {
    const { choice } = this;
    const marker = readMarker(this.#rootOn(path));
    return marker !== undefined && choice !== null && (choice === undefined || matches(marker, choice));
  }

  /** Whether the folder, or its nearest parent that exists, is on the same file system as the state folder. */
  isOnSystemDisk(path: string): boolean {
    const found = statSync(path, { throwIfNoEntry: false });
    return found === undefined ? this.isOnSystemDisk(dirname(path)) : found.dev === statSync(this.#stateDirectory).dev;
  }

  /** Creates this node's folder on the disk. Throws if the agent cannot write there. */
  prepare(path: string): ChosenDisk {
    const root = this.#rootOn(path);
    const marker = readMarker(root);
    const id = marker?.id ?? (marker === undefined ? '' : ADDED_ID) + randomBytes(8).toString('hex');
    ensureDirectory(join(root, ID_PREFIX + id));
    replaceFile(join(root, MARKER), Buffer.from('roboNet keeps the data of one node in this folder.\n'));
    return { path, root, id };
  }

  /** Saves the state of a disk move, atomically and durably. */
  saveMove(move: DiskMove): void {
    // A write that fails may have taken effect.
    this.#move = undefined;
    this.#moveFile.writeJson(move);
    if (move.vacated !== undefined) this.#choose(move.to);
  }

  endMove(): void {
    if (this.move?.vacated !== undefined) this.#choose(this.move.to);
    this.#moveFile.remove();
    this.#move = null;
  }

  #choose(choice: Choice): void {
    this.#file.writeJson(choice);
    this.#file.recovered();
    this.#choice = choice;
  }

  /**
   * Returns this node's folder on the disk at `path`. Several nodes may share a disk, and a node keeps its folder when
   * it gets a new identity.
   */
  #rootOn(path: string): string {
    const known = [this.choice, this.move?.to].find((disk) => disk?.path === path);
    return known?.root ?? join(path, 'robonet', this.#nodeId().slice(-12));
  }
}

/** Names a disk for the user, such as "the data disk Samsung T7 (932 GiB)" or "the data disk at /mnt/usb". */
export function describeDisk(disk: Choice | undefined): string {
  if (disk === null) return 'the system disk';
  return disk === undefined ? 'the data disk' : `the data disk ${disk.device?.name ?? `at ${disk.path}`}`;
}

function matches(marker: Pick<ChosenDisk, 'id'>, { id }: ChosenDisk): boolean {
  return marker.id === id || (id === undefined && marker.id?.startsWith(ADDED_ID) === true);
}

function readMarker(root: string): Pick<ChosenDisk, 'id'> | undefined {
  const names = trySystemCall(() => readdirSync(root)) ?? [];
  const id = names.find((name) => name.startsWith(ID_PREFIX))?.slice(ID_PREFIX.length);
  return id !== undefined || names.includes(MARKER) ? { id } : undefined;
}

function parseChoice(json: unknown): Choice {
  const choice = json as Choice;
  if (choice !== null && (typeof choice.path !== 'string' || typeof choice.root !== 'string'))
    throw new TypeError('not a path');
  return choice;
}

function parseMove(json: unknown): DiskMove {
  const move = json as DiskMove;
  return { ...move, to: parseChoice(move.to) };
}
