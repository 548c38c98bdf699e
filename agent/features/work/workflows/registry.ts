/** Validates workflow definitions, and manages the saved workflows. */
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { USE_ADMIN_KEY } from '#agent/platform/policy/touches.ts';
import { inTerminal, advise } from '#core/errors/advice.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import type { Authorizations, Permit } from './authorizations.ts';
import { checkAgainstMesh } from './check-mesh.ts';
import { activitiesOf, checkInputs, checkWorkflow, defaultsOf, describeProblem, suggest } from './public/check.ts';
import type { WorkflowProblem } from './public/schemas.ts';
import type { TiedWorkflow, Ties } from './consequences.ts';
import type { WorkflowView } from './contract.ts';
import type { Activity, Workflow } from './public/definition.ts';
import { errors } from './public/errors.ts';
import type { History } from './history.ts';
import { WORKFLOW_LIMITS as LIMITS } from './public/limits.ts';
import type { MeshPermits } from './mesh-permits.ts';
import { isPortable, needsAdmin } from './methods.ts';
import type { RunRecord, SavedRecord } from './public/records.ts';
import { type Repository, subjectOf, versionOf } from './repository.ts';
import { AUTO_UPDATE_PREFIX, isScheduleName } from './public/schedule-draft.ts';
import { describeWorkflow } from './views.ts';

export class Registry {
  readonly #platform: Platform;
  readonly #repository: Repository;
  readonly #authorizations: Authorizations;
  readonly #history: History;

  readonly #meshPermits: MeshPermits;

  constructor(
    platform: Platform,
    repository: Repository,
    authorizations: Authorizations,
    history: History,
    meshPermits: MeshPermits,
  ) {
    this.#meshPermits = meshPermits;
    this.#platform = platform;
    this.#repository = repository;
    this.#authorizations = authorizations;
    this.#history = history;
  }

  async check(workflow: Workflow, inputs?: Readonly<Record<string, string>>): Promise<readonly WorkflowProblem[]> {
    const problems = checkWorkflow(workflow);
    return problems.length > 0
      ? problems
      : checkAgainstMesh(this.#platform, workflow, inputs === undefined ? {} : { ...defaultsOf(workflow), ...inputs });
  }

  /**
   * Throws unless the workflow can run in this mesh and the caller may start it. If `inputs` is omitted, missing inputs
   * are not an error.
   */
  async verify(workflow: Workflow, caller: Principal, inputs?: Readonly<Record<string, string>>): Promise<void> {
    const problems = [
      ...(await this.check(workflow, inputs ?? {})),
      ...(inputs === undefined ? [] : checkInputs(workflow, inputs)),
    ];
    if (problems.length > 0)
      throw new Fault(errors.invalidWorkflow, problems.slice(0, 10).map(describeProblem).join('; '));
    await this.requireRole(workflow, caller);
  }

  /**
   * Checks a definition that the caller supplies, as `verify` does, and also refuses a name that is reserved for
   * schedules.
   */
  async accept(workflow: Workflow, caller: Principal, inputs?: Readonly<Record<string, string>>): Promise<void> {
    if (isScheduleName(workflow.name))
      throw new Fault(errors.invalidWorkflow, 'name: this form of name is reserved for schedules');
    await this.verify(workflow, caller, inputs);
  }

  async requireRole(workflow: Workflow, caller: Principal): Promise<void> {
    const { name } = workflow;
    const needsAdmin =
      isScheduleName(name) || name.startsWith(AUTO_UPDATE_PREFIX) || (await this.#isPrivileged(workflow));
    if (needsAdmin)
      this.#platform.policy.check(caller, [{ kind: 'role', reason: `${name} has steps that need the role admin` }]);
  }

  /**
   * Throws unless the caller may control a run whose steps use an admin's rights on the node `origin`. The user of
   * another node's local socket is not an admin there. With `role`, only the compensations are considered.
   */
  async requireAdminOf(
    { workflow: name, version, origin }: RunRecord,
    caller: Principal,
    role?: 'compensate',
  ): Promise<void> {
    const { policy, members } = this.#platform;
    const { steps } = this.#repository.definition(version);
    const concerned =
      role === undefined
        ? steps
        : Object.fromEntries(Object.entries(steps).map(([key, step]) => [key, step[role] ?? {}]));
    if (!(await this.#isPrivileged({ name, steps: concerned }))) return;
    const reason = `this would start steps of ${name} that need the role admin`;
    const next = `Use an admin's key, or run the command on ${members.get(origin)?.name ?? 'the node that started the run'}.`;
    policy.check(caller, [
      origin === members.self().aid
        ? { kind: 'role', reason, next }
        : { kind: 'admin', needs: 'key', action: 'do this on another node', reason, next },
    ]);
  }

  /**
   * Returns the run with the caller as its author, so that it has the caller's rights and no more. Its privileged steps
   * are permitted on this node or, for an admin, on the node that the workflow was saved on.
   */
  async authorize(run: RunRecord, workflow: Workflow, caller: Principal, dryRun: boolean): Promise<RunRecord> {
    const { authority, members } = this.#platform;
    if (!(await this.#isPrivileged(workflow)))
      return { ...run, author: authority.sign(caller, subjectOf(run.version)) };
    const own = {
      ...run,
      origin: members.self().aid,
      author: authority.sign(authority.forAdminWork(caller), subjectOf(run.version)),
    };
    if (dryRun) return own;
    const retried = run.retry === null ? [] : [...this.#repository.stepsOf(run.retry.of)];
    const approved = retried.flatMap(([step, { state }]) =>
      state === 'succeeded' && workflow.steps[step]?.approval !== undefined ? [step] : [],
    );
    const permit = { workflow, version: run.version, inputs: run.inputs, approved };
    if (run.origin !== own.origin && authority.isAdmin(caller))
      try {
        await this.#platform.as(caller).rpc.call(run.origin, 'workflows.permit', { run: run.id, ...permit });
        return { ...own, origin: run.origin };
      } catch (error) {
        // That node is offline, or has no proof of the admin. The run is then permitted on this node.
        if (!isFault(error)) throw error;
      }
    this.#authorizations.allowRun(run.id, { ...permit, author: own.author });
    return own;
  }

  /** Records the permit for one run that `authorize` on another node has sent to this node. */
  permit(run: string, permit: Permit & { readonly version: string }, caller: Principal): void {
    const { authority } = this.#platform;
    this.#authorizations.allowRun(run, { ...permit, author: authority.sign(caller, subjectOf(permit.version)) });
  }

  async apply(workflow: Workflow, caller: Principal, dryRun: boolean): Promise<WorkflowView> {
    await this.accept(workflow, caller);
    return this.#save(workflow, { zone: systemTimeZone(), rules: 2 }, caller, dryRun);
  }

  async adopt(name: string, caller: Principal, dryRun: boolean): Promise<WorkflowView> {
    const saved = this.find(name);
    return this.#save(this.#repository.definition(saved.version), saved, caller, dryRun);
  }

  async restore(name: string, caller: Principal, dryRun: boolean): Promise<WorkflowView> {
    await this.#platform.store.get('trusted/saved');
    const previous = this.#history.previous(name);
    if (previous === undefined)
      throw new Fault(errors.workflowNotFound, `this node has no earlier version of '${name}'`, {
        next: inTerminal(
          'Check the name in `robonet timeline`, or run the command on a node that was a member when it was saved.',
        ),
      });
    await this.requireRole(previous.workflow, caller);
    return this.#save(previous.workflow, previous.record, caller, dryRun);
  }

  async #save(
    workflow: Workflow,
    kept: Pick<SavedRecord, 'zone' | 'schedule' | 'rules'>,
    caller: Principal,
    dryRun: boolean,
  ): Promise<WorkflowView> {
    this.#checkUpdateSchedule(workflow.name, caller);
    const repository = this.#repository;
    const { authority, clock, members } = this.#platform;
    const now = Math.round(clock.now().wall);
    const version = versionOf(workflow);
    const isPrivileged = await this.#isPrivileged(workflow);
    const author = authority.sign(isPrivileged ? authority.forAdminWork(caller) : caller, subjectOf(version));
    const record = { ...kept, version, origin: members.self().aid, savedAt: now, author };
    if (isPrivileged && !dryRun) this.#authorizations.allowTriggers(workflow, author);
    for (let isSaved = false; !isSaved;) {
      const unchanged = repository.saved.unchanged(workflow.name);
      const before = repository.saved.get(workflow.name);
      if (before !== undefined) await this.requireRole(repository.definition(before.version), caller);
      else if (repository.saved.keys().length >= LIMITS.savedMax)
        throw new Fault(errors.workflowLimitReached, `${String(LIMITS.savedMax)} workflows are saved already`);
      isSaved = dryRun || (await repository.commit(repository.save(workflow, record, now), [unchanged]));
    }
    const isForMesh = this.#meshPermits.isObtainable(record) && (await this.#tiesOf(workflow, false)).isPortable;
    if (isForMesh && !dryRun) await this.#meshPermits.request(workflow.name);
    return this.#view(workflow, record, dryRun ? isForMesh : undefined);
  }

  async remove(name: string, caller: Principal, dryRun: boolean): Promise<WorkflowView> {
    const saved = this.find(name);
    const workflow = this.#repository.definition(saved.version);
    await this.requireRole(workflow, caller);
    this.#checkUpdateSchedule(name, caller);
    if (!dryRun) await this.#repository.commit(this.#history.removal(name, caller));
    return this.#view(workflow, saved);
  }

  /**
   * Throws unless the caller may change the workflow, if it is a schedule of unattended updates. Such a schedule uses a
   * standing approval, so only an admin or its author may change it.
   */
  #checkUpdateSchedule(name: string, caller: Principal): void {
    const { authority, policy } = this.#platform;
    const saved = name.startsWith(AUTO_UPDATE_PREFIX) ? this.#repository.saved.get(name) : undefined;
    if (saved?.author === undefined) return;
    const { author, version } = saved;
    const isAuthor = author.key === undefined ? author.node === caller.node : author.key === caller.key;
    const isSuspended = authority.rightsOf(author, subjectOf(version)).ended !== null;
    if (isAuthor || isSuspended) return;
    const action = `change or end the unattended updates that ${author.name} has scheduled`;
    const next =
      author.key === undefined
        ? advise`${USE_ADMIN_KEY} ${inTerminal(`On ${author.name}, it needs no key.`)}`
        : USE_ADMIN_KEY;
    policy.check(caller, [{ kind: 'admin', action, next, excludesAgents: true }]);
  }

  list(): Promise<WorkflowView[]> {
    const repository = this.#repository;
    return Promise.all(
      repository.saved.list().map(({ value }) => this.#view(repository.definition(value.version), value)),
    );
  }

  find(name: string): SavedRecord {
    const saved = this.#repository.saved.get(name);
    if (saved !== undefined) return saved;
    throw new Fault(
      errors.workflowNotFound,
      `there is no saved workflow '${name}'${suggest(name, this.#repository.saved.keys())}`,
      {
        next: inTerminal('Give the path of a file, or save one with `robonet workflow apply FILE`.'),
      },
    );
  }

  /** Returns the saved workflows with a step that uses an admin's rights on the node that saved them. */
  async tiedWorkflows(): Promise<readonly TiedWorkflow[]> {
    const { saved, definitions } = this.#repository;
    const tied: TiedWorkflow[] = [];
    for (const { key: name, value } of saved.list()) {
      const ties = await this.#tiesOf(
        definitions.get(value.version) ?? { name, steps: {} },
        this.#meshPermits.has(name),
      );
      if (ties.usesOrigin) tied.push({ name, origin: value.origin, ...ties });
    }
    return tied;
  }

  async #tiesOf(workflow: Workflow, hasMeshPermit: boolean): Promise<Ties> {
    const steps = await this.#adminActivities(workflow);
    const portable = await Promise.all(steps.map((activity) => isPortable(this.#platform.features, activity)));
    const remaining = steps.filter((_, index) => !hasMeshPermit || portable[index] !== true);
    const hasTriggers = (workflow.triggers ?? []).length > 0;
    return {
      usesOrigin: remaining.length > 0,
      // Any node can request an action.
      waitsForOrigin: hasTriggers && remaining.some(({ action }) => action === undefined),
      isPortable: hasTriggers && !hasMeshPermit && portable.includes(true),
    };
  }

  async #isPrivileged(workflow: Workflow): Promise<boolean> {
    return (await this.#adminActivities(workflow)).length > 0;
  }

  async #adminActivities(workflow: Workflow): Promise<readonly Activity[]> {
    const all = activitiesOf(workflow).map(([, activity]) => activity);
    // A method that no longer exists cannot be called, so it needs no admin.
    const verdicts = await Promise.all(all.map((each) => needsAdmin(this.#platform.features, each).catch(() => false)));
    return all.filter((_, index) => verdicts[index]);
  }

  async #view(
    workflow: Workflow,
    saved: SavedRecord,
    hasMeshPermit = this.#meshPermits.has(workflow.name),
  ): Promise<WorkflowView> {
    const { skipped } = this.#repository.status.get(workflow.name) ?? {};
    const { authority, clock, members } = this.#platform;
    const { ended } = authority.rightsOf(saved.author, subjectOf(saved.version));
    const { waitsForOrigin } = await this.#tiesOf(workflow, hasMeshPermit);
    return {
      ...describeWorkflow(workflow, saved, clock.now().wall),
      ...(ended !== null && { nextAt: null, suspended: ended }),
      ...(skipped && { skipped }),
      ...(waitsForOrigin && { tiedTo: members.get(saved.origin)?.name ?? 'a node that was removed' }),
    };
  }
}
