/**
 * Records the workflows whose grants and secrets the voters approved for this node: a saved workflow until it is
 * replaced or removed, or one run. The node that a run originates from can then have those steps run here exactly as
 * written, without a person approving each attempt.
 */
import { randomBytes, hash } from 'node:crypto';
import * as z from 'zod';
import { identifyRun } from '#agent/features/work/tasks/public/run-identity.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { describeGrant } from '#agent/platform/sandbox/grant.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { DAY } from '#core/time/time.ts';
import { isAsWritten, isOpen, type Permit } from './authorizations.ts';
import type { MeshPermits } from './mesh-permits.ts';
import { activitiesOf, checkInputs, defaultsOf } from './public/check.ts';
import {
  type AttemptRequest,
  type GrantClaim,
  type GrantRequest,
  type WorkflowGrant,
  workflowGrant,
} from './contract.ts';
import { type Activity, activityOf, isGranted, listOf, type Workflow } from './public/definition.ts';
import { renderActivity, withoutScript } from './public/render.ts';
import { SHOWN_CHARACTERS } from '#mesh/approvals/order-text.ts';
import { type Repository, versionOf } from './repository.ts';
import { commandOf } from './run-task.ts';

/**
 * How long an unused approval is kept. It is long because a run may wait for a person before its first step with a
 * grant.
 */
const UNUSED_MS_MAX = 7 * DAY;

/**
 * An approved grant as this node stores it. `usedBy` is the id of the run that claimed it, or the workflow's name once
 * this node has seen it saved.
 */
const held = workflowGrant.extend({ at: z.number(), usedBy: z.string().optional() });
type Held = z.output<typeof held>;
type Inputs = Readonly<Record<string, string>>;

function digestOf(workflow: Workflow, inputs: Inputs): string {
  const values = Object.entries({ ...defaultsOf(workflow), ...inputs }).sort(([a], [b]) => (a < b ? -1 : 1));
  return hash('sha256', JSON.stringify([workflow, values]), 'hex');
}

/**
 * Describes the steps that have grants, for the approvers. Stored grants are compared with this text, so its wording
 * must not change.
 */
function describeSteps(workflow: Workflow): string {
  return activitiesOf(workflow)
    .filter(([, activity]) => isGranted(activity))
    .map(([path, { grant, secrets }]) => `${path.slice(1).join('.')} with ${describeGrant(grant, secrets)}`)
    .join('; ')
    .slice(0, SHOWN_CHARACTERS.steps);
}

export class StepGrants {
  readonly #platform: Platform;
  readonly #repository: Repository;
  readonly #meshPermits: MeshPermits;
  readonly #file: StateFile;

  constructor(platform: Platform, repository: Repository, meshPermits: MeshPermits) {
    this.#meshPermits = meshPermits;
    this.#platform = platform;
    this.#repository = repository;
    this.#file = platform.state.file({ name: 'step-grants.json' });
    platform.node.onEvent(({ code }) => {
      if (code.startsWith('LEFT') && this.#file.isInUse) this.#file.remove();
    });
  }

  /**
   * Returns the request that the voters must approve for a workflow's steps. Returns null if no step has a grant, or if
   * the workflow cannot run with these inputs.
   */
  requestFor(workflow: Workflow, given: Inputs, isSaved: boolean): GrantRequest | null {
    const { members } = this.#platform;
    const granted = activitiesOf(workflow).filter(([, activity]) => isGranted(activity));
    if (granted.length === 0 || checkInputs(workflow, given).length > 0) return null;
    const inputs = { ...defaultsOf(workflow), ...given };
    const nodes = granted.flatMap(([, { on }]) =>
      isOpen(on)
        ? members.online().flatMap(({ name, access }) => (access?.rights.host === false ? [] : name))
        : listOf(renderActivity({ on }, { inputs, rules: 2 }).on).map((name) => members.find(name).name),
    );
    // An admin's run of a saved workflow can have the origin of that workflow.
    const origins = [
      ...new Set([members.self().aid, ...(isSaved ? [] : listOf(this.#repository.saved.get(workflow.name)?.origin))]),
    ];
    const identity = { workflow: workflow.name, version: versionOf(workflow), digest: digestOf(workflow, inputs) };
    return {
      nodes: [...new Set(nodes)],
      input: { ...identity, steps: describeSteps(workflow), origins, isSaved },
    };
  }

  offer(grant: WorkflowGrant): string {
    const others = this.#list().filter(({ isSaved, digest }) => !(isSaved && grant.isSaved && digest === grant.digest));
    this.#file.writeJson([...others, { ...grant, at: this.#platform.clock.now().wall }]);
    this.reconcile();
    return `granted to ${grant.isSaved ? 'the saved workflow' : 'one run of'} ${grant.workflow}`;
  }

  /** Ends the grants of workflows that were replaced or removed, so that saving an old version again does not bring its grant back. */
  reconcile(): void {
    if (!this.#file.isInUse) return;
    const { saved, active, runs } = this.#repository;
    const cutoff = this.#platform.state.retention.cutoff(UNUSED_MS_MAX);
    const before = this.#list();
    const after = before.flatMap((grant): Held[] => {
      const { workflow, version, isSaved, usedBy, at } = grant;
      if (isSaved && saved.get(workflow)?.version === version) return [{ ...grant, usedBy: workflow }];
      if (usedBy === undefined) return at >= cutoff ? [grant] : [];
      if (!isSaved)
        return (runs.get(usedBy)?.endedAt ?? null) === null && (active.get(usedBy) !== undefined || at >= cutoff)
          ? [grant]
          : [];
      // The unfinished runs of a replaced or removed workflow keep its grant.
      return active
        .keys()
        .flatMap((run) => (runs.get(run)?.version === version ? [{ ...grant, isSaved: false, usedBy: run }] : []));
    });
    if (JSON.stringify(after) !== JSON.stringify(before)) this.#file.writeJson(after);
  }

  /** Whether a step is meant for this node, and this node holds the grant of its saved workflow. */
  isGrantedHere({ workflow, inputs }: Permit, { on }: Activity): boolean {
    const { aid, name } = this.#platform.members.self();
    const digest = digestOf(workflow, inputs);
    const isHere = [aid, name].includes(listOf(on).join());
    return isHere && this.#list().some((grant) => grant.isSaved && grant.digest === digest);
  }

  /**
   * Asks `node` for the token that lets one task of a step use its grant. Runs on the node that starts the step.
   * Returns null if `node` holds no approval for the step.
   */
  async claimAt(node: string, request: AttemptRequest, files: GrantClaim['files']): Promise<string | null> {
    const workflow = this.#repository.definitions.get(request.version);
    const inputs = this.#repository.runs.get(request.run)?.inputs;
    if (workflow === undefined || inputs === undefined) return null;
    return this.#platform.rpc.call(node, 'workflows.claim-grant', { workflow, inputs, request, files });
  }

  /**
   * Handles another node's `claimAt` call. Returns a token for one task if the step matches an approved workflow,
   * otherwise null.
   */
  async claim(
    { workflow: definition, inputs: given, request, files }: GrantClaim,
    from: string,
  ): Promise<string | null> {
    const workflow = definition as Workflow;
    const { run, step, role, activity } = request;
    const digest = digestOf(workflow, given);
    const inputs = { ...defaultsOf(workflow), ...given };
    const written = withoutScript(activityOf(workflow.steps[step] ?? {}, role) ?? {});
    const isAsApproved =
      isGranted(written) && ([2, 1] as const).some((rules) => isAsWritten(written, activity, { inputs, rules }));
    if (!isAsApproved || files.some(({ name }) => !Object.hasOwn(written.download ?? {}, name))) return null;
    const all = this.#list();
    const isOwnStep = from === this.#platform.members.self().aid && this.#meshPermits.ofRun(run) !== undefined;
    const matching = all
      .filter((grant) => grant.digest === digest && (grant.origins.includes(from) || (grant.isSaved && isOwnStep)))
      .filter((grant) => grant.workflow === workflow.name && grant.steps === describeSteps(workflow));
    const unused = matching.find(({ isSaved, usedBy }) => !isSaved && usedBy === undefined);
    if (!matching.some(({ isSaved, usedBy }) => !isSaved && usedBy === run) && unused !== undefined)
      this.#file.writeJson(all.map((grant) => (grant === unused ? { ...grant, usedBy: run } : grant)));
    else if (!matching.some(({ isSaved, usedBy }) => isSaved || usedBy === run)) return null;
    const grantToken = randomBytes(16).toString('hex');
    const order = { ...commandOf(request), files, grantToken, timeoutMs: 1, memoryBytes: null, input: false };
    await (
      await this.#platform.use('tasks')
    ).grantRun({ grant: written.grant ?? {}, secrets: written.secrets ?? {}, ...identifyRun(order) }, from);
    return grantToken;
  }

  #list(): Held[] {
    return this.#file.readJson((json) => z.array(held).parse(json)).value ?? [];
  }
}
