/**
 * Schedules that only this node holds: those of release 0.1, and those added without a mesh or a quorum. They run from
 * the local store, and move to the replicated store as soon as it accepts them.
 */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { SECOND } from '#core/time/time.ts';
import type { Authorizations } from './authorizations.ts';
import { triggerOf, workflowOfPlan } from './public/from-plan.ts';
import { NO_STATUS } from './public/records.ts';
import { type Change, cursorKey, type Repository, subjectOf, versionOf } from './repository.ts';
import { type FileEntry, ScheduleFile } from './schedule-file.ts';
import { scheduleName, timingOf } from './schedule.ts';
import { nextAfter } from './public/timing.ts';

/**
 * A schedule that is due within this time is not moved to the replicated store until it has run, so that it cannot
 * start in both stores.
 */
const DUE_SOON_MS = 10 * SECOND;

export class LocalSchedules {
  readonly #platform: Platform;
  readonly #local: Repository;
  readonly #replicated: Repository;
  readonly #authorizations: Authorizations;
  readonly #file: ScheduleFile;

  constructor(platform: Platform, local: Repository, replicated: Repository, authorizations: Authorizations) {
    this.#platform = platform;
    this.#local = local;
    this.#replicated = replicated;
    this.#authorizations = authorizations;
    this.#file = new ScheduleFile(
      platform.state.file({ name: 'schedules', path: join(platform.stateDirectory, 'schedules'), isCache: true }),
    );
  }

  /** Updates the local store from the schedule file, which may be newer after an upgrade or a rollback. */
  async restore(): Promise<void> {
    const { entries, damage, isComplete } = this.#file;
    const known = new Map(this.#entries().map((entry) => [entry.id, entry]));
    for (const entry of entries.values())
      if (entry.served > (known.get(entry.id)?.served ?? -Infinity) || entry.ordering !== null)
        await this.#local.commit(this.#writes(this.#local, withoutOrder(entry)));
    if (isComplete && damage.length === 0)
      for (const id of known.keys())
        if (!entries.has(id)) await this.#local.commit(this.#local.remove(scheduleName(id)));
    this.updateFile();
    const text = `${damage.join('; ')}. ${String(entries.size)} are left; add the ones that \`robonet schedule\` lacks again`;
    if (damage.length > 0) this.#platform.node.record({ code: 'SCHEDULES_DAMAGED', severity: 'warning', text });
  }

  /** Adds a schedule to the file and the local store. Resolves when it is durable. */
  async add(entry: FileEntry, caller: Principal): Promise<void> {
    this.#file.put(entry);
    await this.#local.commit(this.#writes(this.#local, entry, caller));
  }

  /**
   * Moves this node's local schedules to the replicated store. Throws if that store is unavailable; the schedules then
   * stay here.
   */
  async migrate(): Promise<void> {
    const { node, clock } = this.#platform;
    const { mesh, self, nodes } = node.status();
    if (
      mesh === null ||
      (mesh.version ?? 1) < 2 ||
      nodes.find(({ aid }) => aid === self.aid)?.access?.rights.work !== true
    )
      return;
    for (const { id } of this.#entries()) {
      const name = scheduleName(id);
      const entry = this.#entries().find((current) => current.id === id);
      if (entry === undefined || (entry.meant.mesh ?? mesh.id) !== mesh.id || this.#local.isRunning(name)) continue;
      if (
        nextAfter(triggerOf(timingOf(entry.steps)), entry.served, entry.zone ?? 'UTC') - clock.now().wall <
        DUE_SOON_MS
      )
        continue;
      const replicated = this.#replicated;
      const isThere =
        replicated.saved.get(name) !== undefined ||
        (await replicated.commit(this.#writes(replicated, entry), [replicated.saved.unchanged(name)]));
      if (isThere) await this.#local.commit(this.#local.remove(name));
    }
    this.updateFile();
  }

  updateFile(): void {
    const entries = this.#entries();
    for (const id of [...this.#file.entries.keys()])
      if (!entries.some((entry) => entry.id === id)) this.#file.remove(id);
    for (const { zone, ...entry } of entries) {
      const before = this.#file.entries.get(entry.id);
      // Release 0.1 refuses an entry with a zone, so none is added to one that it wrote.
      const current = before !== undefined && before.zone === undefined ? entry : { ...entry, zone };
      if (!isDeepStrictEqual(before, current)) this.#file.put(current);
    }
  }

  close(): void {
    try {
      this.updateFile();
    } finally {
      this.#file.close();
    }
  }

  #entries(): readonly FileEntry[] {
    const { saved, cursors, status } = this.#local;
    return saved.list().flatMap(({ key: name, value: { schedule, zone, savedAt } }) => {
      const { last, told } = status.get(name) ?? NO_STATUS;
      const served = cursors.list(`${name}/`)[0]?.value.position ?? savedAt;
      return schedule === undefined
        ? []
        : [{ ...schedule, zone, addedAt: savedAt, served, ordering: null, last, told }];
    });
  }

  #writes(
    repository: Repository,
    { id, sentence, steps, meant, zone = systemTimeZone(), addedAt, served, last, told }: FileEntry,
    caller?: Principal,
  ): readonly Change[] {
    const workflow = workflowOfPlan(scheduleName(id), steps);
    const { authority } = this.#platform;
    const author =
      caller === undefined
        ? this.#local.saved.get(workflow.name)?.author
        : authority.sign(authority.forAdminWork(caller), subjectOf(versionOf(workflow)));
    const record = {
      ...(author !== undefined && { author }),
      version: versionOf(workflow),
      origin: this.#platform.members.self().aid,
      zone,
      savedAt: addedAt,
      schedule: { id, sentence, steps, meant },
    };
    if (workflow.steps['action'] !== undefined) this.#authorizations.allowTriggers(workflow, author);
    return [
      ...repository.save(workflow, record, served),
      ...(workflow.triggers ?? []).map((trigger) =>
        repository.cursors.put(cursorKey(workflow.name, trigger), { position: served, seen: [] }),
      ),
      repository.status.put(workflow.name, { last, told, event: null }),
    ];
  }
}

/**
 * Returns the entry with an action that was under way during an upgrade recorded as failed, so that it is reported and
 * never repeated.
 */
function withoutOrder(entry: FileEntry): FileEntry {
  if (entry.ordering === null) return entry;
  const { at, request } = entry.ordering;
  const text = `the agent was upgraded during ${request === null ? 'this run' : `request ${request.slice(0, 8)}`}; \`robonet audit\` shows what was done`;
  return { ...entry, ordering: null, last: { state: 'failed', text, nodes: [], at, tookMs: 0 } };
}
