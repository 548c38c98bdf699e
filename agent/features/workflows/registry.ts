/** Accepts definitions, and manages the saved workflows. */
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/principal.ts';
import { Fault } from '#core/errors/fault.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import type { Authorizations } from './authorizations.ts';
import { checkAgainstMesh } from './check-mesh.ts';
import { activitiesOf, checkInputs, checkWorkflow, defaultsOf, describeProblem, suggest } from './check.ts';
import type { WorkflowProblem, WorkflowView } from './contract.ts';
import type { Workflow } from './definition.ts';
import { errors } from './errors.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';
import { needsAdmin } from './methods.ts';
import type { SavedRecord } from './records.ts';
import { type Repository, versionOf } from './repository.ts';
import { isScheduleName } from './schedule.ts';
import { describeWorkflow } from './views.ts';

export class Registry {
  readonly #platform: Platform;
  readonly #repository: Repository;
  readonly #authorizations: Authorizations;

  constructor(platform: Platform, repository: Repository, authorizations: Authorizations) {
    this.#platform = platform;
    this.#repository = repository;
    this.#authorizations = authorizations;
  }

  async check(workflow: Workflow, inputs?: Readonly<Record<string, string>>): Promise<readonly WorkflowProblem[]> {
    const problems = checkWorkflow(workflow);
    return problems.length > 0 ? problems : checkAgainstMesh(this.#platform, workflow, inputs === undefined ? {} : { ...defaultsOf(workflow), ...inputs });
  }

  /** Throws unless the caller may start it and it can run. Without `inputs`, missing ones are allowed. */
  async verify(workflow: Workflow, caller: Principal, inputs?: Readonly<Record<string, string>>): Promise<void> {
    const problems = [...(await this.check(workflow, inputs ?? {})), ...(inputs === undefined ? [] : checkInputs(workflow, inputs))];
    if (problems.length > 0) throw new Fault(errors['RN-WORKFLOW-001'], problems.slice(0, 10).map(describeProblem).join('; '));
    await this.requireRole(workflow, caller);
  }

  /** As `verify`, for a definition that the caller supplies. An admin thereby authorizes its steps on this node. */
  async accept(workflow: Workflow, caller: Principal, dryRun: boolean, inputs?: Readonly<Record<string, string>>): Promise<void> {
    if (isScheduleName(workflow.name)) throw new Fault(errors['RN-WORKFLOW-001'], 'name: this form of name is reserved for schedules');
    await this.verify(workflow, caller, inputs);
    if (!dryRun && (await this.#isPrivileged(workflow))) this.#authorizations.add(workflow);
  }

  async requireRole(workflow: Workflow, caller: Principal): Promise<void> {
    if (caller.role !== 'local' && caller.role !== 'admin' && (isScheduleName(workflow.name) || (await this.#isPrivileged(workflow))))
      throw new Fault('RN-MESH-131', `${workflow.name} has steps that need the role admin; ${caller.name} is a ${caller.role}`, {
        next: 'Ask an admin to run it, or to change your role.',
      });
  }

  async apply(workflow: Workflow, caller: Principal, dryRun: boolean): Promise<WorkflowView> {
    const repository = this.#repository;
    await this.accept(workflow, caller, dryRun);
    const now = Math.round(this.#platform.clock.now().wall);
    const record = { version: versionOf(workflow), origin: this.#platform.members.self().aid, zone: systemTimeZone(), savedAt: now };
    for (let isSaved = false; !isSaved;) {
      const unchanged = repository.saved.unchanged(workflow.name);
      const before = repository.saved.get(workflow.name);
      if (before !== undefined) await this.requireRole(repository.definition(before.version), caller);
      else if (repository.saved.keys().length >= LIMITS.savedMax)
        throw new Fault(errors['RN-WORKFLOW-004'], `${String(LIMITS.savedMax)} workflows are saved already`);
      isSaved = dryRun || (await repository.commit(repository.save(workflow, record, now), [unchanged]));
    }
    return this.#view(workflow, record);
  }

  async remove(name: string, caller: Principal, dryRun: boolean): Promise<WorkflowView> {
    const saved = this.find(name);
    const workflow = this.#repository.definition(saved.version);
    await this.requireRole(workflow, caller);
    if (!dryRun) await this.#repository.commit(this.#repository.remove(name));
    return this.#view(workflow, saved);
  }

  list(): WorkflowView[] {
    return this.#repository.saved.list().map(({ value }) => this.#view(this.#repository.definition(value.version), value));
  }

  find(name: string): SavedRecord {
    const saved = this.#repository.saved.get(name);
    if (saved !== undefined) return saved;
    throw new Fault(errors['RN-WORKFLOW-002'], `there is no saved workflow '${name}'${suggest(name, this.#repository.saved.keys())}`, {
      next: 'Give the path of a file, or save one with `robonet workflow apply FILE`.',
    });
  }

  async #isPrivileged(workflow: Workflow): Promise<boolean> {
    // A method that no longer exists cannot be called.
    const verdicts = activitiesOf(workflow).map(([, activity]) => needsAdmin(this.#platform.features, activity).catch(() => false));
    return (await Promise.all(verdicts)).includes(true);
  }

  #view(workflow: Workflow, saved: SavedRecord): WorkflowView {
    return describeWorkflow(workflow, saved, this.#platform.clock.now().wall);
  }
}
