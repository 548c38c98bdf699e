/**
 * Which containers of an app have finished, so that neither a boot, a move nor an update of other containers runs them
 * again. The node's disk has the record, so that it needs no quorum, and the store has a copy, so that it follows the
 * app to another node.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { type FeatureStore, ignoreLostQuorum } from '#agent/platform/store/store.ts';
import { mustKeepRunning } from '#agent/platform/workloads/container-spec.ts';
import { effectiveContainers } from '../public/containers.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { isGlobal } from '../public/versions.ts';
import { type Assignment, KEYS, type Records } from './records.ts';

const finishedJobs = z.object({
  /** The store revision that created the app. An app of the same name that was created later runs its jobs. */
  created: z.int(),
  version: z.string(),
  containers: z.array(z.string()).readonly(),
});
type Jobs = z.infer<typeof finishedJobs>;

const ownRecord = z.object({ jobs: finishedJobs, isPublished: z.boolean() });
type OwnRecord = z.infer<typeof ownRecord>;

/** Sends an app's writes to its standbys. Resolves to false if one that could take over still lacks them. */
type Replicate = (name: string) => Promise<boolean>;

/** How the version that starts differs from another one. */
export interface Difference {
  /** The containers that are the same in both. */
  readonly unchanged: readonly string[];
  /** The unchanged containers that are also outside the update's group. */
  readonly untied: readonly string[];
}

/** What a start does with the jobs that have finished before. No job is in both lists. */
export interface JobsAtStart {
  readonly finished: readonly string[];
  readonly repeated: readonly string[];
}

export class FinishedJobs {
  readonly #replicate: Replicate;
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #file: StateFile;
  readonly #copies: FeatureStore<Jobs>;
  readonly #publishing: { wake(): void };
  /** By app. */
  #own: ReadonlyMap<string, OwnRecord>;
  /** The apps whose replica has left this node. Their records are deleted once the store has them. */
  readonly #departed = new Set<string>();

  constructor(platform: Platform, records: Records, replicate: Replicate) {
    this.#replicate = replicate;
    this.#platform = platform;
    this.#records = records;
    this.#file = platform.state.file({ name: 'finished-jobs.json' });
    this.#copies = platform.store.at(KEYS.finishedJobs, finishedJobs).cached();
    const saved = this.#file.readJson((json) => z.record(z.string(), ownRecord).parse(json)).value;
    this.#own = new Map(Object.entries(saved ?? {}));
    this.#publishing = platform.loop('recording the finished jobs of apps', { every: 3 * LIMITS.checkMs }, () =>
      this.#publish().catch(ignoreLostQuorum),
    );
  }

  /**
   * Returns which jobs stay finished at a start of this version. An update repeats those of its group, and an undo only
   * those that it changes. Any trusted member can write the store's copy.
   */
  async of(
    { name, version, spec }: Assignment,
    differenceFrom: (version: string) => Promise<Difference>,
  ): Promise<JobsAtStart> {
    // Early in a boot, this node's copy of the store may be older than its own record.
    const created = this.#records.definitions.local.get(name)?.created ?? 0;
    const known = [this.#own.get(name)?.jobs, this.#copyOf(name)].filter((jobs) => jobs !== undefined);
    const current = known.filter((jobs) => jobs.created >= created);
    const specs = effectiveContainers(spec);
    const isJob = (container: string): boolean => {
      const { restart = 'always', restartsMax } = specs[container] ?? {};
      return (restart !== 'always' || restartsMax !== undefined) && !mustKeepRunning(container, specs);
    };
    const ofVersion = current.find((jobs) => jobs.version === version);
    if (ofVersion !== undefined) return { finished: ofVersion.containers.filter(isJob), repeated: [] };
    const finished = new Set<string>();
    for (const jobs of current.filter(({ containers }) => containers.length > 0)) {
      const { unchanged, untied } = await differenceFrom(jobs.version);
      const spared = this.#isBeingUndone(name, jobs.version) ? unchanged : untied;
      for (const job of jobs.containers) if (spared.includes(job) && isJob(job)) finished.add(job);
    }
    const all = new Set(current.flatMap(({ containers }) => containers));
    return { finished: [...finished], repeated: [...all.difference(finished)] };
  }

  #isBeingUndone(name: string, version: string): boolean {
    const { last } = this.#records.deploymentsOf(name);
    return last?.version === version && this.#records.placementOf(name).failed.includes(version);
  }

  /** Whether `record` would change anything. */
  differs({ name, version }: Assignment, containers: readonly string[]): boolean {
    const own = this.#own.get(name)?.jobs;
    const wereNone = ((own ?? this.#copyOf(name))?.containers.length ?? 0) === 0;
    if (wereNone && containers.length === 0) return false;
    return this.#departed.has(name) || !isDeepStrictEqual(own, this.#jobsOf(name, version, containers));
  }

  /** Records the finished jobs of a version whose data can no longer be undone. */
  record({ name, version }: Assignment, containers: readonly string[]): void {
    this.#set(name, { jobs: this.#jobsOf(name, version, containers), isPublished: false });
    this.#departed.delete(name);
    this.#publishing.wake();
  }

  /** Call this when a replica has left this node. As under Compose, the start of a stopped app runs its jobs again. */
  onDeparture(assignment: Assignment): void {
    const { name } = assignment;
    if (!this.#own.has(name)) return;
    const isStopped = this.#records.keepsContainers(name, this.#platform.members.self().aid);
    if (isStopped) this.record(assignment, []);
    this.#departed.add(name);
    this.#publishing.wake();
  }

  async #publish(): Promise<void> {
    for (const [name, own] of this.#own) {
      const isDue = !own.isPublished && this.#follows(name) && !this.#isOvertaken(name, own.jobs);
      if (isDue && !(await this.#haveStandbysWritesOf(name, own.jobs))) continue;
      if (isDue) await this.#copies.put(name, own.jobs);
      if (this.#own.get(name) !== own) continue;
      if (this.#departed.delete(name)) this.#set(name, undefined);
      else if (!own.isPublished) this.#set(name, { ...own, isPublished: true });
    }
    const orphans = this.#copies.local.list('').entries.filter(({ key }) => !this.#follows(key));
    if (orphans.length > 0 && this.#platform.members.self().leader)
      for (const { key } of orphans) await this.#copies.delete(key);
  }

  /**
   * A standby that takes over without what a job has written must run that job again. The volumes report a failed
   * snapshot or transfer themselves.
   */
  async #haveStandbysWritesOf(name: string, { containers }: Jobs): Promise<boolean> {
    return containers.length === 0 || this.#replicate(name).catch(() => false);
  }

  /** Whether another node has recorded the jobs of the present version while this one was away. */
  #isOvertaken(name: string, own: Jobs): boolean {
    const copy = this.#copyOf(name);
    const { replicas } = this.#records.placementOf(name);
    return copy?.version !== own.version && replicas.some(({ version }) => version === copy?.version);
  }

  #jobsOf(name: string, version: string, containers: readonly string[]): Jobs {
    const created = this.#records.definitions.local.get(name)?.created ?? 0;
    return { created: Math.max(created, this.#own.get(name)?.jobs.created ?? 0), version, containers };
  }

  #copyOf(name: string): Jobs | undefined {
    return this.#follows(name) ? this.#copies.local.get(name)?.value : undefined;
  }

  /** Whether the app has one replica, which may move. Otherwise each replica runs its own jobs. */
  #follows(name: string): boolean {
    const spec = this.#records.definitions.local.get(name)?.value.spec;
    return spec !== undefined && spec.replicas <= 1 && !isGlobal(spec) && !isRemote(this.#platform.members.self());
  }

  #set(name: string, record: OwnRecord | undefined): void {
    const next = new Map(this.#own);
    if (record === undefined) next.delete(name);
    else next.set(name, record);
    if (next.size > 0) this.#file.writeJson(Object.fromEntries(next));
    else this.#file.remove();
    this.#own = next;
  }
}
