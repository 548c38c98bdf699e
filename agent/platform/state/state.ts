/** The one way in which features open their files and databases (docs/internals/state.md). */
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { systemClock } from '../time/clock.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { removeFile } from '#core/node/disk.ts';
import { MINUTE } from '#core/time/time.ts';
import type { Clock } from '#agent/platform/time/clock.ts';
import type { DatabaseOptions, StateDatabase } from './database.ts';
import { Retention, type RetentionRecord } from './retention.ts';
import { type FileSpec, MARKERS_FOLDER, StateFile, writeMarker } from './state-file.ts';

export interface FeatureState {
  file(spec: FileSpec): StateFile;
  /** Opens or creates the database, `data.sqlite` by default, and applies the migrations it lacks. The agent closes it. */
  database(options: DatabaseOptions & Partial<FileSpec>): Promise<StateDatabase>;
  readonly retention: Retention;
}

/** A file that was found damaged or missing. */
export interface StateFileLoss {
  readonly feature: string;
  readonly name: string;
  readonly kind: 'damaged' | 'absent';
  readonly isRebuilding: boolean;
  readonly marker: string;
}

export const DATABASE_NAME = 'data.sqlite';

/** The files of all features on this node. */
export class StateRegistry {
  readonly #directory: string;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #log: Log;
  readonly #unwritten = new Set<string>();
  readonly #databases = new Map<string, StateDatabase[]>();
  #retention: Retention | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(stateDirectory: string, clock: Pick<Clock, 'now'>, log: Log) {
    this.#directory = stateDirectory;
    this.#clock = clock;
    this.#log = log;
  }

  /**
   * Checks for lost files, and starts counting running time. Call it once the agent holds the lock on the state folder.
   */
  start(): void {
    const tick = (): void => {
      this.#openRetention().elapsed();
      for (const marker of this.#unwritten)
        if (this.#tryWrite(() => writeMarker(marker))) this.#unwritten.delete(marker);
    };
    tick();
    // A feature that starts only when its file exists would never notice the loss.
    for (const marker of this.#markers()) {
      const [, feature, name] = /^([^.]+)\.(.+)\.exists$/.exec(marker) ?? [];
      if (feature !== undefined && name !== undefined)
        this.#tryWrite(() =>
          this.forFeature(feature)
            .file({ name: decodeURIComponent(name) })
            .open(() => undefined),
        );
    }
    this.#timer = systemClock.every(MINUTE, tick).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#retention?.flush();
    for (const database of [...this.#databases.values()].flat()) database.close();
  }

  forFeature(feature: string): FeatureState {
    const file = (spec: FileSpec): StateFile =>
      new StateFile(this.#directory, feature, spec, this.#log, this.#unwritten);
    const retention = (): Retention => this.#openRetention();
    return {
      file,
      database: async (options) => {
        const database = new (await import('./database.ts')).StateDatabase(
          file({ name: DATABASE_NAME, ...options }),
          options,
        );
        const { path } = database.file;
        this.#databases.set(path, [...(this.#databases.get(path) ?? []).filter(({ isOpen }) => isOpen), database]);
        return database;
      },
      get retention() {
        return retention();
      },
    };
  }

  /** Ends the report of every loss that is not being rebuilt. Returns the files as FEATURE/NAME. */
  dismiss(isDryRun: boolean): string[] {
    const losses = this.losses().filter(({ isRebuilding }) => !isRebuilding);
    for (const { marker } of isDryRun ? [] : losses) {
      this.#unwritten.delete(marker);
      removeFile(marker);
    }
    return losses.map(({ feature, name }) => `${feature}/${name}`);
  }

  losses(): StateFileLoss[] {
    const folder = join(this.#directory, MARKERS_FOLDER);
    return this.#markers().flatMap((marker): StateFileLoss[] => {
      const [, feature, name, rebuilding, kind] = /^([^.]+)\.(.+)\.(rebuilding-)?(damaged|absent)$/.exec(marker) ?? [];
      if (feature === undefined || name === undefined) return [];
      return [
        {
          feature,
          name: decodeURIComponent(name),
          kind: kind as StateFileLoss['kind'],
          isRebuilding: rebuilding !== undefined,
          marker: join(folder, marker),
        },
      ];
    });
  }

  #markers(): string[] {
    const folder = join(this.#directory, MARKERS_FOLDER);
    return [
      ...new Set([
        ...(existsSync(folder) ? readdirSync(folder) : []),
        ...[...this.#unwritten].map((path) => basename(path)),
      ]),
    ];
  }

  /** Loads the count of running time. Its loss only delays deletions, so it is not reported. */
  #openRetention(): Retention {
    if (this.#retention !== undefined) return this.#retention;
    const file = this.forFeature('agent').file({
      name: 'running-time',
      path: join(this.#directory, 'running-time.json'),
      isCache: true,
    });
    let saved: RetentionRecord | undefined;
    this.#tryWrite(() => {
      saved = file.readJson(parseRetention).value;
    });
    this.#retention = new Retention(this.#clock, saved, (record) => this.#tryWrite(() => file.writeJson(record)));
    return this.#retention;
  }

  /**
   * Runs a write and returns whether it succeeded. A failure is only logged, because a disk that refuses writes is
   * reported separately.
   */
  #tryWrite(write: () => void): boolean {
    try {
      write();
      return true;
    } catch (error) {
      this.#log('debug', messageOf(error));
      return false;
    }
  }
}

function parseRetention(json: unknown): RetentionRecord {
  const record = json as RetentionRecord;
  if (![record.elapsed, ...record.periods.flatMap(([from, offset]) => [from, offset])].every(Number.isFinite))
    throw new TypeError('not a number');
  return record;
}
