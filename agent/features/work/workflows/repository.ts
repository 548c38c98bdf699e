/** The layout of workflows in the store. Reads use this node's copy; writes are built here and committed as transactions. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import { createHash, randomBytes } from 'node:crypto';
import type * as z from 'zod';
import { type Author, authorSchema } from '#agent/platform/authority/author.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import type { Check, Entry, Write } from '#mesh/store/types.ts';
import { defaultsOf } from './public/check.ts';
import { type Trigger, type Workflow, workflowSchema } from './public/definition.ts';
import { errors } from './public/errors.ts';
import {
  activeRecord,
  cursorRecord,
  decisionRecord,
  runRecord,
  type RunRecord,
  savedRecord,
  type SavedRecord,
  statusRecord,
  stepRecord,
  type StepRecord,
} from './public/records.ts';

export type Backend = Pick<FeatureStore, 'local' | 'transact' | 'onChange'> & Partial<Pick<FeatureStore, 'as'>>;
export type Change = Write<unknown>;

const CACHED_DEFINITIONS_MAX = 128;

class Table<Value> {
  readonly #backend: Backend;
  readonly #prefix: string;
  readonly #schema: z.ZodType<Value>;

  constructor(backend: Backend, name: string, schema: z.ZodType<Value>) {
    this.#backend = backend;
    this.#prefix = `trusted/${name}/`;
    this.#schema = schema;
  }

  get(key: string): Value | undefined {
    const entry = this.#backend.local.get(this.#prefix + key);
    return entry === undefined ? undefined : this.#schema.safeParse(entry.value).data;
  }

  /** Lists the records under `prefix`, with keys relative to it. Skips records that this release cannot read. */
  list(prefix = ''): readonly Entry<Value>[] {
    return this.#backend.local.list(this.#prefix + prefix).entries.flatMap((entry) => {
      const { data } = this.#schema.safeParse(entry.value);
      return data === undefined
        ? []
        : [{ ...entry, key: entry.key.slice(this.#prefix.length + prefix.length), value: data }];
    });
  }

  keys(): readonly string[] {
    return this.#backend.local.list(this.#prefix).entries.map(({ key }) => key.slice(this.#prefix.length));
  }

  isEmpty(): boolean {
    return this.#backend.local.list(this.#prefix, { limit: 1 }).entries.length === 0;
  }

  onChange(prefix: string, listener: () => void): () => void {
    return this.#backend.onChange(this.#prefix + prefix, listener);
  }

  put(key: string, value: Value): Change {
    return { kind: 'put', key: this.#prefix + key, value };
  }

  delete(key: string): Change {
    return { kind: 'delete', key: this.#prefix + key };
  }

  deleteUnder(parent: string): Change {
    return { kind: 'delete-prefix', prefix: `${this.#prefix}${parent}/` };
  }

  /** Returns a transaction check that passes only if the key still has the revision that this node sees now. */
  unchanged(key: string): Check {
    return { kind: 'revision', key: this.#prefix + key, equals: this.revisionOf(key) };
  }

  /** Returns the revision of the key's last write, or 0 if the key is missing. */
  revisionOf(key: string): number {
    return this.#backend.local.get(this.#prefix + key)?.revision ?? 0;
  }
}

export function versionOf(value: Workflow | Trigger): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);
}

/** Returns the subject text that is signed to record the author of a workflow's version. */
export function subjectOf(version: string): string {
  return `workflow ${version}`;
}

/**
 * Returns the key of a trigger's cursor. It includes a hash of the trigger, so that an unchanged trigger keeps its
 * cursor when the workflow is edited.
 */
export function cursorKey(name: string, trigger: Trigger): string {
  return `${name}/${versionOf(trigger)}`;
}

export function newRun(
  workflow: Workflow,
  fields: Pick<RunRecord, 'trigger' | 'origin' | 'startedAt'> & Partial<RunRecord>,
): RunRecord {
  const inputs = { ...defaultsOf(workflow), ...fields.inputs };
  const id = randomBytes(6).toString('hex');
  return {
    id,
    workflow: workflow.name,
    version: versionOf(workflow),
    state: 'running',
    retry: null,
    endedAt: null,
    bytes: 0,
    ...fields,
    inputs,
  };
}

export class Repository {
  /** The workflow definitions, by version. */
  readonly definitions: Table<Workflow>;
  /** Who removed each workflow, by workflow name. `saved`, `status` and `cursors` are keyed by workflow name too. */
  readonly removed: Table<Author>;
  readonly saved: Table<SavedRecord>;
  readonly status: Table<z.output<typeof statusRecord>>;
  readonly cursors: Table<z.output<typeof cursorRecord>>;
  /** Every run's record, by run id. `active` lists the unfinished runs, also by id. */
  readonly runs: Table<RunRecord>;
  readonly active: Table<z.output<typeof activeRecord>>;
  /** The records of steps, by `RUN/STEP`. `decisions` holds the decisions on approval steps under the same keys. */
  readonly steps: Table<StepRecord>;
  readonly decisions: Table<z.output<typeof decisionRecord>>;
  readonly #backend: Backend;
  readonly #cache = new Map<string, Workflow>();

  constructor(backend: Backend) {
    this.#backend = backend;
    this.definitions = new Table(backend, 'definitions', workflowSchema);
    this.saved = new Table(backend, 'saved', savedRecord);
    this.removed = new Table(backend, 'removed', authorSchema);
    this.status = new Table(backend, 'status', statusRecord);
    this.cursors = new Table(backend, 'cursors', cursorRecord);
    this.runs = new Table(backend, 'runs', runRecord);
    this.active = new Table(backend, 'active', activeRecord);
    this.steps = new Table(backend, 'steps', stepRecord);
    this.decisions = new Table(backend, 'decisions', decisionRecord);
  }

  /** Commits the writes as one transaction. Returns false if a check failed. */
  async commit(writes: readonly Change[], checks: readonly Check[] = [], by?: Principal): Promise<boolean> {
    const backend = (by && this.#backend.as?.(by)) ?? this.#backend;
    return (await backend.transact({ checks, writes })).succeeded;
  }

  definition(version: string): Workflow {
    const workflow = this.#cache.get(version) ?? this.definitions.get(version);
    if (workflow === undefined)
      throw new Fault(errors.workflowNotFound, `this agent cannot read version ${version} of the workflow`, {
        next: inTerminal('Run `robonet update --everywhere`.'),
      });
    if (this.#cache.size >= CACHED_DEFINITIONS_MAX) this.#cache.clear();
    this.#cache.set(version, workflow);
    return workflow;
  }

  stepsOf(run: string): Map<string, StepRecord> {
    return new Map(this.steps.list(`${run}/`).map(({ key, value }) => [key, value]));
  }

  isRunning(name: string): boolean {
    return this.active.list().some(({ value }) => value.workflow === name);
  }

  start(run: RunRecord): readonly Change[] {
    return [this.runs.put(run.id, run), this.active.put(run.id, { workflow: run.workflow, cancelledBy: null })];
  }

  /** Returns the writes that save a workflow. A new trigger handles the times and events from `since` on. */
  save(workflow: Workflow, record: SavedRecord, since: Millis): readonly Change[] {
    const { name, triggers = [] } = workflow;
    const wanted = triggers.map((trigger) => cursorKey(name, trigger));
    const present = this.cursors.list(`${name}/`).map(({ key }) => `${name}/${key}`);
    return [
      this.definitions.put(record.version, workflow),
      this.saved.put(name, record),
      ...(this.removed.get(name) === undefined ? [] : [this.removed.delete(name)]),
      ...wanted
        .filter((key) => !present.includes(key))
        .map((key) => this.cursors.put(key, { position: since, seen: [] })),
      ...present.filter((key) => !wanted.includes(key)).map((key) => this.cursors.delete(key)),
    ];
  }

  remove(name: string): readonly Change[] {
    return [this.saved.delete(name), this.status.delete(name), this.cursors.deleteUnder(name)];
  }
}
