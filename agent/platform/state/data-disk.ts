/**
 * `platform.dataDisk`: the disk that holds this node's bulk data. The choice is recorded in the state folder and a marker on the disk
 * itself, so an empty mount point is never mistaken for an empty disk.
 */
import { existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ensureDirectory, replaceFile } from '#core/node/disk.ts';
import type { FeatureState } from './state.ts';
import type { StateFile } from './state-file.ts';

const MARKER = 'data-disk';

type Choice = { readonly path: string; readonly root: string } | null;

export type DataDiskStatus =
  /** Bulk data is in the state folder. */
  | { readonly kind: 'system' }
  | { readonly kind: 'present' | 'missing'; readonly path: string }
  /** The record of the choice was lost. Treat it as missing. */
  | { readonly kind: 'unknown' };

export class DataDisk {
  readonly #stateDirectory: string;
  readonly #file: StateFile;
  readonly #nodeId: () => string;
  /** Undefined until it has been read, and while it is lost. */
  #choice: Choice | undefined;

  constructor(stateDirectory: string, state: FeatureState, nodeId: () => string) {
    this.#stateDirectory = stateDirectory;
    this.#file = state.file({ name: 'data-disk.json', path: join(stateDirectory, 'data-disk.json'), isRebuilt: true });
    this.#nodeId = nodeId;
  }

  /** Looks at the disk now. */
  status(): DataDiskStatus {
    const choice = this.#read();
    if (choice === undefined) return { kind: 'unknown' };
    if (choice === null) return { kind: 'system' };
    return { kind: existsSync(join(choice.root, MARKER)) ? 'present' : 'missing', path: choice.path };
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

  /** Whether this node has put its marker on the disk before. */
  isPrepared(path: string): boolean {
    return existsSync(join(this.#rootOn(path), MARKER));
  }

  /** Whether the folder, or its nearest parent that exists, is on the same file system as the state folder. */
  isOnSystemDisk(path: string): boolean {
    const found = statSync(path, { throwIfNoEntry: false });
    return found === undefined ? this.isOnSystemDisk(dirname(path)) : found.dev === statSync(this.#stateDirectory).dev;
  }

  /** Creates this node's folder on the disk. Throws if the agent cannot write there. */
  prepare(path: string): void {
    ensureDirectory(this.#rootOn(path));
    replaceFile(join(this.#rootOn(path), MARKER), Buffer.from('roboNet keeps the data of one node in this folder.\n'));
  }

  /** Takes effect atomically. The caller has prepared the disk and copied the data. */
  choose(path: string | null): void {
    const choice = path === null ? null : { path, root: this.#rootOn(path) };
    this.#file.writeJson(choice);
    this.#file.recovered();
    this.#choice = choice;
  }

  /** Several nodes may share a network disk. A node keeps its folder when it gets a new identity. */
  #rootOn(path: string): string {
    const choice = this.#read();
    return choice?.path === path ? choice.root : join(path, 'robonet', this.#nodeId().slice(-12));
  }

  #read(): Choice | undefined {
    if (this.#choice !== undefined) return this.#choice;
    const { condition, value } = this.#file.readJson(parseChoice);
    if (value !== undefined) this.#file.recovered();
    this.#choice = condition === 'new' ? null : value;
    return this.#choice;
  }
}

function parseChoice(json: unknown): Choice {
  const choice = json as Choice;
  if (choice !== null && (typeof choice.path !== 'string' || typeof choice.root !== 'string'))
    throw new TypeError('not a path');
  return choice;
}
