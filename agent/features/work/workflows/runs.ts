/** Starts, reads and controls runs from any node. The coordinator reads the changes from the store. */
import type { Api, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import { Wakeup } from '#agent/platform/control/wakeup.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { fixedName, type Principal } from '#agent/platform/contract/principal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { suggest } from './public/check.ts';
import type { ApprovalView, RunView } from './contract.ts';
import type { Workflow } from './public/definition.ts';
import { errors } from './public/errors.ts';
import { approvalSubject } from './gates.ts';
import { WORKFLOW_LIMITS as LIMITS } from './public/limits.ts';
import type { RunRecord } from './public/records.ts';
import type { Registry } from './registry.ts';
import { newRun, type Repository } from './repository.ts';
import { stepViews } from './views.ts';

export const ELECTION = 'coordinator';

const WATCH_MS_MIN = 100;
const WATCH_MS_MAX = 2_000;

type Input<Method extends keyof Api> = ParsedInputOf<Api[Method]>;

export class Runs {
  readonly #platform: Platform;
  readonly #repository: Repository;
  readonly #registry: Registry;
  /** The number of runs whose start is being committed. */
  #starting = 0;

  constructor(platform: Platform, repository: Repository, registry: Registry) {
    this.#platform = platform;
    this.#repository = repository;
    this.#registry = registry;
  }

  async start({ workflow: given, inputs, dryRun }: Input<'workflows.run'>, caller: Principal): Promise<RunView> {
    if (typeof given !== 'string') {
      await this.#registry.accept(given as Workflow, caller, inputs);
      return this.#create(
        given as Workflow,
        { inputs, origin: this.#platform.members.self().aid, rules: 2 },
        caller,
        dryRun,
      );
    }
    await this.#catchUp();
    const { version, origin, rules } = this.#registry.find(given);
    const workflow = this.#repository.definition(version);
    await this.#registry.verify(workflow, caller, inputs);
    return this.#create(workflow, { inputs, origin, version, ...(rules && { rules }) }, caller, dryRun);
  }

  /**
   * Starts a new run that reuses the results of a finished one. It uses the given definition, else the saved one if
   * that was saved after the old run began, else the old run's own.
   */
  async retry(
    { run: reference, from, definition, inputs: given, dryRun }: Input<'workflows.retry'>,
    caller: Principal,
  ): Promise<RunView> {
    await this.#catchUp();
    const previous = await this.find(reference);
    if (previous.state === 'running')
      throw new Fault(errors.runInWrongState, `run ${previous.id} has not finished; wait for it, or cancel it`);
    const saved = this.#repository.saved.get(previous.workflow);
    const { version, origin, rules } = saved !== undefined && saved.savedAt >= previous.startedAt ? saved : previous;
    const workflow = (definition as Workflow | undefined) ?? this.#repository.definition(version);
    if (workflow.name !== previous.workflow)
      throw new Fault(
        errors.invalidWorkflow,
        `the file defines ${workflow.name}, but the run is one of ${previous.workflow}`,
      );
    const steps = Object.keys(workflow.steps);
    if (from !== undefined && !steps.includes(from))
      throw new Fault(errors.workflowNotFound, `there is no step '${from}'${suggest(from, steps)}`);
    const inputs = {
      ...Object.fromEntries(
        Object.entries(previous.inputs).filter(([name]) => Object.hasOwn(workflow.inputs ?? {}, name)),
      ),
      ...given,
    };
    await (definition === undefined
      ? this.#registry.verify(workflow, caller, inputs)
      : this.#registry.accept(workflow, caller, inputs));
    const source =
      definition === undefined
        ? { version, origin, ...(rules && { rules }) }
        : { origin: this.#platform.members.self().aid, rules: 2 as const };
    const retry = { of: previous.id, from: from ?? null };
    return this.#create(
      workflow,
      { ...source, inputs, retry, trigger: { ...previous.trigger, kind: 'manual' } },
      caller,
      dryRun,
    );
  }

  async cancel(reference: string, caller: Principal, dryRun: boolean): Promise<RunView> {
    const { active } = this.#repository;
    for (;;) {
      const run = await this.find(reference);
      const record = active.get(run.id);
      if (record === undefined)
        throw new Fault(errors.runInWrongState, `run ${run.id} has ended already (${this.view(run).state})`);
      await this.#registry.requireAdminOf(run, caller, 'compensate');
      const cancelled = active.put(run.id, {
        ...record,
        cancelledBy: record.cancelledBy ?? fixedName(caller) ?? this.#platform.members.self().name,
      });
      if (dryRun || (await this.#repository.commit([cancelled], [active.unchanged(run.id)]))) return this.view(run);
    }
  }

  approvals(): ApprovalView[] {
    const { active, steps, decisions } = this.#repository;
    return active
      .list()
      .flatMap(({ key: run, value: { workflow } }) =>
        steps
          .list(`${run}/`)
          .flatMap(({ key: step, value: { question } }) =>
            question === undefined || decisions.get(`${run}/${step}`) !== undefined
              ? []
              : [{ run, workflow, step, message: question }],
          ),
      );
  }

  /** Approves or rejects a waiting step. Only the first decision counts. */
  async approve(
    { run: reference, step, approved, dryRun }: Input<'workflows.approve'>,
    caller: Principal,
  ): Promise<ApprovalView> {
    await this.#catchUp();
    const { steps, decisions } = this.#repository;
    const { id, version } = await this.find(reference);
    await this.#registry.requireRole(this.#repository.definition(version), caller);
    for (;;) {
      const all = this.approvals();
      const isMeant = ({ run, workflow }: ApprovalView): boolean => run === id || workflow === reference;
      const [found, ...others] = all.filter(
        (waiting) => isMeant(waiting) && (step === undefined || waiting.step === step),
      );
      if (found === undefined)
        throw new Fault(
          errors.runInWrongState,
          `${step === undefined ? 'no step' : `step ${step}`} of run ${id} ${step === undefined ? 'waits' : 'does not wait'} for approval`,
        );
      if (others.length > 0)
        throw new Fault(
          errors.runInWrongState,
          `several steps wait; name one: ${[found, ...others].map((one) => `${one.run} ${one.step}`).join(', ')}`,
        );
      await this.#registry.requireAdminOf(await this.find(found.run), caller);
      const key = `${found.run}/${found.step}`;
      const { authority } = this.#platform;
      const author = approved
        ? authority.sign(authority.forAdminWork(caller), approvalSubject(found.run, found.step))
        : undefined;
      const decision = decisions.put(key, {
        approved,
        by: fixedName(caller) ?? this.#platform.members.self().name,
        author,
      });
      if (dryRun || (await this.#repository.commit([decision], [decisions.unchanged(key), steps.unchanged(key)])))
        return found;
    }
  }

  /** Returns the runs of the workflow `name`, or of all workflows, newest first. */
  list(name?: string): RunRecord[] {
    const all = this.#repository.runs.list().toSorted((a, b) => b.created - a.created);
    return all.map(({ value }) => value).filter(({ workflow }) => name === undefined || workflow === name);
  }

  /**
   * Finds a run by its id, a prefix of its id, or a workflow's name, which selects that workflow's latest run. Throws
   * if there is none or several.
   */
  async find(reference: string): Promise<RunRecord> {
    const exact = this.#repository.runs.get(reference);
    if (exact !== undefined) return exact;
    await this.#catchUp();
    const all = this.list();
    const byPrefix = all.filter(({ id }) => id.startsWith(reference));
    const found =
      all.find(({ workflow }) => workflow === reference) ?? (byPrefix.length === 1 ? byPrefix[0] : undefined);
    if (found !== undefined) return found;
    if (byPrefix.length > 1)
      throw new Fault(errors.workflowNotFound, `several runs begin with ${reference}; type more of the id`);
    throw new Fault(
      errors.workflowNotFound,
      `there is no run of '${reference}'${suggest(reference, [...new Set(all.map(({ workflow }) => workflow))])}`,
    );
  }

  view(known: RunRecord, workflow: Workflow = this.#repository.definition(known.version)): RunView {
    const { leader, members } = this.#platform;
    const run = this.#repository.runs.get(known.id) ?? known;
    const coordinator =
      run.state === 'running'
        ? (members.list().find(({ aid }) => aid === leader.current(ELECTION))?.name ?? null)
        : null;
    const cancelledBy = this.#repository.active.get(run.id)?.cancelledBy ?? null;
    return { ...run, coordinator, cancelledBy, steps: stepViews(workflow, this.#repository.stepsOf(run.id)) };
  }

  async *watch(reference: string, endOnly: boolean, signal: AbortSignal): AsyncGenerator<RunView> {
    const { runs, steps } = this.#repository;
    const run = await this.find(reference);
    const wakeup = new Wakeup();
    const subscriptions = [
      runs.onChange(run.id, wakeup.wake),
      ...(endOnly ? [] : [steps.onChange(`${run.id}/`, wakeup.wake)]),
    ];
    try {
      for (;;) {
        const current = runs.get(run.id);
        if (current === undefined)
          throw new Fault(errors.workflowNotFound, `run ${run.id} has ended and left the history`);
        if (!endOnly || current.state !== 'running') yield this.view(current);
        if (current.state !== 'running') return;
        if (!endOnly) await systemClock.sleep(WATCH_MS_MIN);
        await wakeup.sleep(WATCH_MS_MAX, signal);
        if (signal.aborted || this.#platform.signal.aborted)
          throw new Fault(ERROR_CODE.agentNotRunning, `the agent is stopping; run ${run.id} continues`);
      }
    } finally {
      for (const unsubscribe of subscriptions) unsubscribe();
    }
  }

  async #create(
    workflow: Workflow,
    fields: Pick<RunRecord, 'inputs' | 'origin'> & Partial<RunRecord>,
    caller: Principal,
    dryRun: boolean,
  ): Promise<RunView> {
    const repository = this.#repository;
    if (repository.active.keys().length + this.#starting >= LIMITS.activeRunsMax)
      throw new Fault(errors.workflowLimitReached, `${String(LIMITS.activeRunsMax)} runs are unfinished`);
    const draft = newRun(workflow, {
      trigger: { kind: 'manual' },
      startedAt: Math.round(this.#platform.clock.now().wall),
      ...fields,
    });
    this.#starting += 1;
    try {
      const run = await this.#registry.authorize(draft, workflow, caller, dryRun);
      await this.#platform.store.transact({
        writes: [repository.definitions.put(run.version, workflow), ...repository.start(run)],
        dryRun,
      });
      return this.view(run, workflow);
    } finally {
      this.#starting -= 1;
    }
  }

  /**
   * Brings this node's copy of the store up to date with a linearizable read. Without a quorum, the copy is used as it
   * is.
   */
  async #catchUp(): Promise<void> {
    await this.#platform.store.get(ELECTION).catch((error: unknown) => {
      if (!isFault(error)) throw error;
    });
  }
}
