/**
 * One file that a feature keeps. Empty marker files in `<state folder>/markers` record that it exists and that it was lost, so
 * neither fact disappears with the feature's folder, and neither can be damaged.
 */
import { closeSync, existsSync, mkdirSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import {
  ensureDirectory,
  moveAside,
  openForAppend,
  readWholeFile,
  removeFile,
  replaceFile,
  STATE_FOLDER_MODE,
} from '#core/node/disk.ts';
import { unlessRefused } from '#mesh/driver/disk/reserve.ts';

export const MARKERS_FOLDER = 'markers';
const JSON_BYTES_MAX = 16 * 1024 * 1024;
const SQLITE_SUFFIXES = ['-wal', '-shm'];

/**
 * The state in which a file was found. `absent` means that it existed once, and nobody removed it through
 * `StateFile.remove`.
 */
export type Condition = 'new' | 'intact' | 'damaged' | 'absent';

export interface FileSpec {
  /**
   * The file's name, unique within the feature. It is also the path within the feature's folder, unless `path` is
   * given.
   */
  readonly name: string;
  readonly path?: string;
  /**
   * True if the feature refills a lost file and then calls `recovered`. Until then every `open` reports the loss, even
   * after a restart.
   */
  readonly isRebuilt?: boolean;
  /** True if the file's contents can be derived again, so its loss is logged but not reported as a problem. */
  readonly isCache?: boolean;
}

export interface Opened<Value> {
  readonly condition: Condition;
  readonly value: Value;
}

/** Thrown by a `load` function if the file's contents are invalid, as opposed to an I/O error. */
export class DamageError extends Error {}

export class StateFile {
  readonly path: string;
  readonly #isRebuilt: boolean;
  readonly #isCache: boolean;
  /**
   * The suffix of the marker that records that the file exists. The agent checks files marked `exists` when it starts.
   * Only their feature can locate and interpret those marked `known`.
   */
  readonly #existence: 'exists' | 'known';
  readonly #marker: string;
  readonly #log: Log;
  readonly #unwritten: Set<string>;

  /** @param unwritten markers that the disk refused; the node's `StateRegistry` writes them later */
  constructor(stateDirectory: string, feature: string, spec: FileSpec, log: Log, unwritten: Set<string>) {
    this.path = spec.path ?? join(stateDirectory, 'features', feature, spec.name);
    this.#isRebuilt = spec.isRebuilt ?? false;
    this.#isCache = spec.isCache ?? false;
    this.#existence = spec.path === undefined && !this.#isRebuilt && !this.#isCache ? 'exists' : 'known';
    this.#marker = join(stateDirectory, MARKERS_FOLDER, `${feature}.${encodeURIComponent(spec.name)}`);
    this.#log = log;
    this.#unwritten = unwritten;
  }

  /** Whether the file was ever created. Changes nothing, so ask before `open` if its disk may not be mounted. */
  get isExpected(): boolean {
    return this.#has(this.#existence);
  }

  /** Whether the file exists or should. An unused feature need not open it. */
  get isInUse(): boolean {
    return this.isExpected || existsSync(this.path);
  }

  /** How the file was lost, or undefined if it was not lost or `recovered` has been called since. */
  get loss(): 'damaged' | 'absent' | undefined {
    return (['damaged', 'absent'] as const).find((kind) => this.#has(this.#lossMarker(kind)));
  }

  /**
   * Opens the file with `load`, which must start empty if there is none. If `load` throws a `DamageError`, the file is
   * set aside and `load` runs again. Any other error is passed on and changes nothing.
   */
  open<Value>(load: (path: string) => Value): Opened<Value> {
    let condition: Condition = existsSync(this.path) ? 'intact' : this.isExpected ? 'absent' : 'new';
    if (condition === 'absent') this.#lost('absent', 'is missing');
    let value: Value;
    try {
      value = load(this.path);
    } catch (error) {
      if (!(error instanceof DamageError)) throw error;
      this.setAside(error.message);
      condition = 'damaged';
      value = load(this.path);
    }
    this.created();
    return { condition: (this.#isRebuilt ? this.loss : undefined) ?? condition, value };
  }

  /**
   * Reads the file as JSON. The value is undefined if the file is missing or damaged. `parse` must throw for a value of
   * the wrong form.
   */
  readJson<Value>(parse: (json: unknown) => Value, bytesMax: number = JSON_BYTES_MAX): Opened<Value | undefined> {
    return this.open((path) => {
      try {
        const bytes = readWholeFile(path, bytesMax);
        return bytes === undefined ? undefined : parse(JSON.parse(textOf(bytes) ?? ''));
      } catch (error) {
        throw isFault(error) ? error : new DamageError('it does not hold the expected JSON', { cause: error });
      }
    });
  }

  /** Replaces the file with this value as JSON, atomically and durably. */
  writeJson(value: unknown): void {
    ensureDirectory(dirname(this.path));
    replaceFile(this.path, utf8(JSON.stringify(value)));
    this.created();
  }

  /**
   * Records that the file exists. Call it after creating the file outside `open` and `writeJson`, once the file is
   * durable.
   */
  created(): void {
    if (existsSync(this.path)) this.#mark(this.#existence);
  }

  /** Renames the file, which must be closed, to `NAME.damaged-N`, and records the loss. */
  setAside(reason: string): void {
    this.#lost('damaged', `is damaged (${reason})`);
  }

  /** Records damage that the owner has worked around, for example by skipping records. The file stays in use. */
  reportDamage(reason: string): void {
    this.#mark(this.#lossMarker('damaged'));
    this.#log('error', `${this.path} is damaged (${reason})`);
  }

  /** The newest copy that was set aside. */
  get asidePath(): string | undefined {
    const count = this.#asideCount();
    return count === 0 ? undefined : `${this.path}.damaged-${String(count)}`;
  }

  /** Records that a lost file's contents are complete again, which clears the problem. */
  recovered(): void {
    for (const kind of ['damaged', 'absent'] as const) this.#unmark(this.#lossMarker(kind));
  }

  /** Deletes the file and its markers, so that it is not reported as lost. */
  remove(): void {
    this.#unmark(this.#existence);
    this.recovered();
    for (const suffix of ['', ...SQLITE_SUFFIXES]) removeFile(this.path + suffix);
  }

  #lost(kind: 'damaged' | 'absent', text: string): void {
    // The marker comes first: after a power cut, a fresh file must not pass for a complete one.
    if (!this.#isCache) this.#mark(this.#lossMarker(kind));
    const aside = `${this.path}.damaged-${String(this.#asideCount() + 1)}`;
    for (const suffix of SQLITE_SUFFIXES)
      if (existsSync(this.path + suffix)) renameSync(this.path + suffix, aside + suffix);
    if (kind === 'damaged' && existsSync(this.path)) moveAside(this.path, aside);
    unlessRefused(() => this.#unmark(this.#existence));
    this.#log('error', `${this.path} ${text}${kind === 'damaged' ? `; it was kept as ${aside}` : ''}`);
  }

  #asideCount(): number {
    let count = 0;
    while (['', '-wal'].some((suffix) => existsSync(`${this.path}.damaged-${String(count + 1)}${suffix}`))) count += 1;
    return count;
  }

  #lossMarker(kind: 'damaged' | 'absent'): string {
    return this.#isRebuilt ? `rebuilding-${kind}` : kind;
  }

  #has(suffix: string): boolean {
    return this.#unwritten.has(`${this.#marker}.${suffix}`) || existsSync(`${this.#marker}.${suffix}`);
  }

  #mark(suffix: string): void {
    if (this.#has(suffix)) return;
    try {
      writeMarker(`${this.#marker}.${suffix}`);
    } catch (error) {
      if (suffix.startsWith('rebuilding')) throw error;
      this.#unwritten.add(`${this.#marker}.${suffix}`);
      this.#log('debug', `a marker waits for the disk: ${messageOf(error)}`);
    }
  }

  #unmark(suffix: string): void {
    this.#unwritten.delete(`${this.#marker}.${suffix}`);
    removeFile(`${this.#marker}.${suffix}`);
  }
}

export function writeMarker(path: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: STATE_FOLDER_MODE });
  closeSync(openForAppend(path));
}
