/**
 * Schedules that only this node holds, such as those added without a mesh or a quorum. They run from the local
 * store, and move to the replicated store as soon as it accepts them.
 */
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { SECOND } from '#core/time/time.ts';
import type { Authorizations } from './authorizations.ts';
import { triggerOf, workflowOfPlan } from './public/from-plan.ts';
import { type LocalSchedule, NO_STATUS } from './public/records.ts';
import { type Change, cursorKey, type Repository, subjectOf, versionOf } from './repository.ts';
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

  constructor(platform: Platform, local: Repository, replicated: Repository, authorizations: Authorizations) {
    this.#platform = platform;
    this.#local = local;
    this.#replicated = replicated;
    this.#authorizations = authorizations;
  }

  /** Adds or replaces a schedule. Resolves when it is durable. */
  async put(entry: LocalSchedule, caller?: Principal): Promise<void> {
    await this.#local.commit(this.#writes(this.#local, entry, caller));
  }

  async remove(id: string): Promise<void> {
    await this.#local.commit(this.#local.remove(scheduleName(id)));
  }

  /**
   * Moves this node's local schedules to the replicated store. Throws if that store is unavailable; the schedules then
   * stay here.
   */
  async replicate(): Promise<void> {
    const { node, clock } = this.#platform;
    const { mesh, self, nodes } = node.status();
    if (
      mesh === null ||
      (mesh.version ?? 1) < 2 ||
      nodes.find(({ aid }) => aid === self.aid)?.access?.rights.work !== true
    )
      return;
    for (const { id } of this.list()) {
      const name = scheduleName(id);
      const entry = this.list().find((current) => current.id === id);
      if (entry === undefined || (entry.meant.mesh ?? mesh.id) !== mesh.id || this.#local.isRunning(name)) continue;
      if (nextAfter(triggerOf(timingOf(entry.steps)), entry.served, entry.zone) - clock.now().wall < DUE_SOON_MS)
        continue;
      const replicated = this.#replicated;
      const isThere =
        replicated.saved.get(name) !== undefined ||
        (await replicated.commit(this.#writes(replicated, entry), [replicated.saved.unchanged(name)]));
      if (isThere) await this.remove(id);
    }
  }

  list(): readonly LocalSchedule[] {
    const { saved, cursors, status } = this.#local;
    return saved.list().flatMap(({ key: name, value: { schedule, zone, savedAt } }) => {
      const { last, told } = status.get(name) ?? NO_STATUS;
      const served = cursors.list(`${name}/`)[0]?.value.position ?? savedAt;
      return schedule === undefined ? [] : [{ ...schedule, zone, addedAt: savedAt, served, last, told }];
    });
  }

  #writes(
    repository: Repository,
    { id, sentence, steps, meant, zone, addedAt, served, last, told }: LocalSchedule,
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
