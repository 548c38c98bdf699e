/**
 * When each scheduled command last ran, and how that ended. The node's disk has the record, so that it needs no quorum,
 * and the store has a copy, so that it follows the app to another node.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import type { Parts } from '../cluster/parts.ts';
import { lastRun } from '../public/schemas.ts';
import { KEYS } from '../records/records.ts';

const runRecord = z.object({
  /** The app's creation and the schedule's times. A record with another value is not this schedule's. */
  identity: z.string(),
  /** All times up to this one have been handled. It is also the `at` of the last job. */
  served: z.number(),
  /** True from before a run starts until its end is seen. */
  isRunning: z.boolean(),
  /** The name of the node that started the last job. */
  node: z.string().optional(),
  last: lastRun.optional(),
});
export type RunRecord = z.infer<typeof runRecord>;

const ofApp = z.record(z.string(), runRecord);
type AppRecords = z.infer<typeof ofApp>;

const isNewer = (one: RunRecord, other: RunRecord): boolean =>
  one.served > other.served || (one.served === other.served && other.isRunning && !one.isRunning);

export class RunRecords {
  readonly #parts: Parts;
  readonly #file: StateFile;
  readonly #copies: FeatureStore<AppRecords>;
  /** By app and schedule. */
  readonly #present = new Map<string, Map<string, RunRecord>>();
  #saved: Record<string, AppRecords>;
  /** The apps whose saved records the store lacks. */
  readonly #unpublished = new Set<string>();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#file = parts.platform.state.file({ name: 'schedules.json' });
    this.#copies = parts.platform.store.at(KEYS.scheduleRuns, ofApp).cached();
    this.#saved = this.#file.readJson((json) => z.record(z.string(), ofApp).parse(json)).value ?? {};
  }

  /** Returns the record as of this agent's last `set`. Undefined until then, and after `keepOnly` has left out the app. */
  get(app: string, name: string): RunRecord | undefined {
    return this.#present.get(app)?.get(name);
  }

  /** Returns the newest record from before the app arrived, or the agent started. */
  earlier(app: string, name: string): RunRecord | undefined {
    const own = new Map(Object.entries(this.#saved[app] ?? {})).get(name);
    const copies = this.#follows(app) ? this.#copies.local.get(app)?.value : undefined;
    const copy = new Map(Object.entries(copies ?? {})).get(name);
    return own === undefined || (copy !== undefined && isNewer(copy, own)) ? copy : own;
  }

  /** For a frequent schedule, only a change between success and failure is written, to spare the nodes' cards. */
  set(app: string, name: string, record: RunRecord, isFrequent: boolean): void {
    const before = this.earlier(app, name);
    const hasSameOutcome = (before?.last?.failure === undefined) === (record.last?.failure === undefined);
    if (isFrequent ? !hasSameOutcome : !isDeepStrictEqual(before, record)) {
      this.#save({ ...this.#saved, [app]: { ...this.#saved[app], [name]: record } });
      this.#unpublished.add(app);
    }
    this.#present.set(app, (this.#present.get(app) ?? new Map<string, RunRecord>()).set(name, record));
  }

  /** Forgets the apps that have left this node, and deletes the records of removed apps. */
  keepOnly(apps: readonly string[]): void {
    for (const app of this.#present.keys()) if (!apps.includes(app)) this.#present.delete(app);
    const removed = Object.keys(this.#saved).filter((app) => !apps.includes(app) && !this.#hasSchedules(app));
    for (const app of removed) this.#unpublished.add(app);
    if (removed.length > 0)
      this.#save(Object.fromEntries(Object.entries(this.#saved).filter(([app]) => !removed.includes(app))));
  }

  /** Copies the changed records to the store. Needs a quorum. */
  async publish(): Promise<void> {
    for (const app of this.#unpublished) {
      const own = this.#saved[app];
      const copies = this.#copies.local.get(app)?.value;
      if (own === undefined && copies !== undefined && !this.#hasSchedules(app)) await this.#copies.delete(app);
      if (own !== undefined && this.#follows(app) && this.#present.has(app)) {
        const names = Object.keys({ ...copies, ...own });
        const newest = names.flatMap((name) => {
          const record = this.earlier(app, name);
          return record === undefined ? [] : [[name, record] as const];
        });
        await this.#copies.put(app, Object.fromEntries(newest));
      }
      if (own === this.#saved[app]) this.#unpublished.delete(app);
    }
  }

  #hasSchedules(app: string): boolean {
    return this.#parts.records.definitions.local.get(app)?.value.spec.schedules !== undefined;
  }

  /** Whether the app's runs may continue on another node. Each node of a global app has its own. */
  #follows(app: string): boolean {
    return !this.#parts.records.isGlobal(app) && !isRemote(this.#parts.platform.members.self());
  }

  #save(next: Record<string, AppRecords>): void {
    this.#file.writeJson(next);
    this.#saved = next;
  }
}
