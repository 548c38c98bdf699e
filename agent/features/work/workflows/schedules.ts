/** The API of `robonet schedule`, over the replicated schedules and this node's own. */
import { type Graph, graphId } from './public/plans/graph.ts';
import { SCHEDULE_LIMITS as LIMITS } from './public/plans/limits.ts';
import { timingWords } from './public/plans/timing.ts';
import { graphFault } from './public/plans/type-check.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import type { Millis } from '#core/time/time.ts';
import { draftOf } from './draft.ts';
import { triggerOf } from './public/from-plan.ts';
import type { History } from './history.ts';
import type { LocalSchedules } from './local-schedules.ts';
import { meantBy } from './meant.ts';
import { NO_STATUS, type SavedRecord, type ScheduleRecord } from './public/records.ts';
import type { Registry } from './registry.ts';
import { newRun, type Repository, subjectOf } from './repository.ts';
import { installedVerbs } from './run-query.ts';
import type { Draft } from './public/schedule-draft.ts';
import { type ScheduleView, timingOf } from './schedule.ts';
import { nextAfter } from './public/timing.ts';

export interface Located {
  readonly repository: Repository;
  readonly name: string;
  readonly saved: SavedRecord;
  readonly schedule: ScheduleRecord;
}

export class Schedules {
  readonly #platform: Platform;
  readonly #repositories: readonly Repository[];
  readonly #local: LocalSchedules;
  readonly #registry: Registry;
  readonly #history: History;

  constructor(
    platform: Platform,
    repositories: readonly Repository[],
    local: LocalSchedules,
    registry: Registry,
    history: History,
  ) {
    this.#platform = platform;
    this.#repositories = repositories;
    this.#local = local;
    this.#registry = registry;
    this.#history = history;
  }

  async draft(steps: Graph): Promise<Draft> {
    const fault = graphFault(steps, await installedVerbs(this.#platform.api, steps));
    if (fault !== undefined) throw new Fault(ERROR_CODE.invalidRequest, `invalid steps: ${fault}`);
    return draftOf(steps, this.#platform.node, this.#now());
  }

  /** Adds a schedule and returns it. If a schedule with the same plan exists, returns that one instead. */
  async add(sentence: string, steps: Graph, caller: Principal): Promise<ScheduleView> {
    // A schedule that cannot run is refused now, while a person is there to read why.
    await this.draft(steps);
    const id = graphId(steps);
    const all = this.#all();
    if (!all.some(({ schedule }) => schedule.id === id)) {
      if (all.length >= LIMITS.schedulesMax)
        throw new Fault(ERROR_CODE.tooManySchedules, `there are ${String(all.length)} schedules`);
      const now = this.#now();
      const { mesh, nodes } = meantBy(steps, this.#platform.node.status());
      const entry = {
        id,
        sentence,
        steps: steps as ScheduleRecord['steps'],
        meant: { mesh, nodes: [...nodes] },
        zone: systemTimeZone(),
      };
      await this.#local.put({ ...entry, addedAt: now, served: now, last: null, told: null }, caller);
      await this.#local.replicate().catch((error: unknown) => {
        if (!isFault(error)) throw error;
      });
    }
    return this.view(this.find(id));
  }

  list(): readonly ScheduleView[] {
    return this.#all()
      .map((located) => this.view(located))
      .sort((a, b) => a.nextAt - b.nextAt);
  }

  /** Starts a run of a schedule now, unless one is already running. */
  async runNow(prefix: string, caller: Principal): Promise<ScheduleView> {
    const located = this.find(prefix);
    const { repository, name, saved } = located;
    if (repository.isRunning(name)) return this.view(located);
    const workflow = repository.definition(saved.version);
    const run = newRun(workflow, {
      trigger: { kind: 'manual' },
      origin: saved.origin,
      version: saved.version,
      startedAt: this.#now(),
    });
    await repository.commit(repository.start(await this.#registry.authorize(run, workflow, caller, false)), [
      repository.saved.unchanged(name),
    ]);
    return this.view(located);
  }

  async dismiss(prefix: string, caller: Principal): Promise<ScheduleView> {
    const located = this.find(prefix);
    const { repository, name } = located;
    const { status } = repository;
    while (status.get(name)?.told != null)
      await repository.commit(
        [status.put(name, { ...(status.get(name) ?? NO_STATUS), told: null })],
        [status.unchanged(name)],
        caller,
      );
    return this.view(located);
  }

  async remove(prefix: string, caller: Principal): Promise<ScheduleView> {
    const located = this.find(prefix);
    const view = this.view(located);
    // A schedule is in both stores while it moves from the local store to the replicated one.
    const [local] = this.#repositories;
    for (const repository of this.#repositories)
      if (repository.saved.get(located.name) !== undefined)
        await repository.commit(
          repository === local ? repository.remove(located.name) : this.#history.removal(located.name, caller),
        );
    return view;
  }

  find(prefix: string): Located {
    const [found, ...others] = this.#all().filter(({ schedule }) => schedule.id.startsWith(prefix));
    if (found === undefined || others.length > 0)
      throw new Fault(
        ERROR_CODE.scheduleNotFound,
        `${found === undefined ? 'no schedule has' : 'several schedules have'} an ID that starts with "${prefix}"`,
      );
    return found;
  }

  view({ repository, name, saved, schedule: { id, sentence, steps } }: Located): ScheduleView {
    const timing = timingOf(steps);
    const served = repository.cursors.list(`${name}/`)[0]?.value.position ?? 0;
    const nextAt =
      timing.kind === 'once' ? timing.at : nextAfter(triggerOf(timing), Math.max(this.#now(), served), saved.zone);
    const { last, told } = repository.status.get(name) ?? NO_STATUS;
    const { ended } = this.#platform.authority.rightsOf(saved.author, subjectOf(saved.version));
    const view = {
      id,
      sentence,
      steps,
      when: timingWords(timing),
      nextAt,
      running: repository.isRunning(name),
      last,
      told,
    };
    return ended === null ? view : { ...view, suspended: ended };
  }

  #all(): readonly Located[] {
    const all = this.#repositories.flatMap((repository) =>
      repository.saved
        .list()
        .flatMap(({ key: name, value: saved }) =>
          saved.schedule === undefined ? [] : [{ repository, name, saved, schedule: saved.schedule }],
        ),
    );
    return [...new Map(all.map((located) => [located.name, located])).values()];
  }

  #now(): Millis {
    return Math.round(this.#platform.clock.now().wall);
  }
}
