/** One started version of a plugin: counts its calls, and collects its metrics. */
import { lstatSync, opendirSync } from 'node:fs';
import { join } from 'node:path';
import type { Row } from '#agent/features/work/queries/public/question.ts';
import type { Sample } from '#agent/platform/feature.ts';
import { refusalOf } from '#agent/platform/sandbox/group-places.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Release } from '../model/schemas.ts';
import { errors } from '../model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import type { Query } from '../model/manifest.ts';
import type { Activity } from './activity.ts';
import { missingValue, rowsOf, samplesOf } from './rows.ts';
import type { Runtime, SkillCall } from './runtime.ts';

export class Instance {
  readonly release: Release;
  readonly manifestBytes: Uint8Array;
  readonly #runtime: Runtime;
  readonly #activity: Activity;
  readonly #calls = new Set<Promise<unknown>>();
  /** The running queries, by name. Concurrent callers of a query share one result. */
  readonly #queries = new Map<string, Promise<Row[]>>();
  readonly #samples = new Map<string, readonly Sample[]>();
  /** For each query with missing metrics: how many collections in a row were incomplete, and why the last one was. */
  readonly #gaps = new Map<string, { readonly count: number; readonly why: string }>();
  #stopped: Promise<void> | undefined;

  constructor(release: Release, manifestBytes: Uint8Array, runtime: Runtime, activity: Activity) {
    this.release = release;
    this.manifestBytes = manifestBytes;
    this.#runtime = runtime;
    this.#activity = activity;
  }

  get samples(): readonly Sample[] {
    return [...this.#samples.values()].flat();
  }

  /** Why metrics are missing, or undefined if none are. A single incomplete collection does not count. */
  get missingMetrics(): string | undefined {
    return [...this.#gaps.values()].find(({ count }) => count > 1)?.why;
  }

  runSkill(name: string, call: SkillCall): Promise<number> {
    return this.#track(name, this.#runtime.runSkill(name, call));
  }

  query(name: string, query: Query): Promise<Row[]> {
    let rows = this.#queries.get(name);
    if (rows === undefined) {
      const result = this.#runtime
        .query(name, AbortSignal.timeout(LIMITS.queryMsMax))
        .then((value) => rowsOf(query, value));
      rows = this.#track(name, result).finally(() => this.#queries.delete(name));
      this.#queries.set(name, rows);
    }
    return rows;
  }

  collectMetrics(): void {
    const { name: plugin, queries } = this.release.manifest;
    for (const [name, query] of Object.entries(queries))
      if (query.metrics)
        this.query(name, query).then(
          (rows) => this.#collected(name, samplesOf(plugin, name, query, rows), missingValue(query, rows)),
          (error: unknown) => this.#collected(name, [], messageOf(error)),
        );
  }

  #collected(name: string, samples: readonly Sample[], why: string | undefined): void {
    this.#samples.set(name, samples);
    if (why === undefined) this.#gaps.delete(name);
    else this.#gaps.set(name, { count: (this.#gaps.get(name)?.count ?? 0) + 1, why });
  }

  /** Stops once the calls in progress have finished. */
  async drain(): Promise<void> {
    await Promise.allSettled(this.#calls);
    await this.stop();
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#runtime.stop();
    return this.#stopped;
  }

  async #track<Result>(name: string, call: Promise<Result>): Promise<Result> {
    const { behaviour } = this.#activity;
    behaviour.calls += 1;
    this.#calls.add(call);
    try {
      const result = await call;
      if (typeof result === 'number' && result !== 0) behaviour.failures += 1;
      return result;
    } catch (error) {
      behaviour.failures += 1;
      this.#activity.log(`${name} failed: ${messageOf(error)}`);
      throw new Fault(errors.pluginFailed, `${name} failed: ${messageOf(error)}`, {
        next: inTerminal(`Run \`robonet plugin logs ${this.release.manifest.name}\`.`),
      });
    } finally {
      this.#calls.delete(call);
    }
  }
}

/** Whether a tier-1 plugin's state folder is over its limits. */
export function isOverQuota(folder: string): boolean {
  let files = 0;
  let bytes = 0;
  const folders = [folder];
  for (const each of folders)
    refusalOf(() => {
      const directory = opendirSync(each);
      try {
        for (let entry = directory.readSync(); entry !== null; entry = directory.readSync()) {
          files += 1;
          if (files > LIMITS.stateFilesMax) break;
          if (entry.isDirectory()) folders.push(join(each, entry.name));
          else bytes += lstatSync(join(each, entry.name)).size;
        }
      } finally {
        directory.closeSync();
      }
    });
  return files > LIMITS.stateFilesMax || bytes > LIMITS.stateBytesMax;
}
