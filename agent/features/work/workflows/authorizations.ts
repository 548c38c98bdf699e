/**
 * This node's private records of what an admin has allowed: a saved workflow's triggers, or one run. Any member that
 * may start work can write to the store, so a step gets an admin's rights only on the node that holds such a record, or
 * under a permit that the voters have approved (`mesh-permits.ts`).
 */
import { earlierPermit } from './migrations.ts';
import type { DatabaseSync } from 'node:sqlite';
import { isDeepStrictEqual } from 'node:util';
import type { Author } from '#agent/platform/authority/author.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { SESSION_MS } from '#agent/platform/authority/session.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { defaultsOf } from './public/check.ts';
import type { AttemptRequest } from './contract.ts';
import { type Activity, activityOf, isGranted, type Workflow } from './public/definition.ts';
import { referencesOf, render, renderDeep, type Scope, splitTemplate } from './public/expressions.ts';
import { approvalSubject, canStart } from './gates.ts';
import { renderActivity, withoutScript } from './public/render.ts';
import { type Repository, subjectOf, versionOf } from './repository.ts';
import { toText } from './public/values.ts';

/**
 * The number of newest permits that are kept even when unused, because the store may not show a new definition or run
 * yet.
 */
const NEWEST_KEPT = 20;

export interface Permit {
  readonly workflow: Workflow;
  /**
   * The workflow's version. Needed if the workflow was read from the store, which can reorder its keys and so change
   * its digest.
   */
  readonly version?: string;
  readonly inputs: Readonly<Record<string, string>>;
  /** The admin who allowed the workflow. Absent if an older agent recorded the permit. */
  readonly author?: Author | undefined;
  /**
   * Set if the voters have verified the author. The author's signature cannot be checked again once the node that made
   * it has been removed, or on a node that has never been linked with it.
   */
  readonly isAuthorVerified?: boolean;
  /** The approval steps whose results this run reuses from the run that it retries. */
  readonly approved?: readonly string[] | undefined;
}

export class Authorizations {
  readonly #platform: Platform;
  readonly #database: DatabaseSync;
  readonly #repositories: readonly Repository[];

  constructor(platform: Platform, database: DatabaseSync, repositories: readonly Repository[]) {
    this.#platform = platform;
    this.#database = database;
    this.#repositories = repositories;
  }

  /** Allows the runs that the workflow's triggers start. */
  allowTriggers(workflow: Workflow, author: Author | undefined): void {
    const version = versionOf(workflow);
    if (author !== undefined) this.#put(version, { workflow, inputs: defaultsOf(workflow), author });
    this.#database.prepare('REPLACE INTO authorizations VALUES (?, ?)').run(version, JSON.stringify(workflow));
  }

  withdrawTriggers(version: string): void {
    this.#database.prepare('DELETE FROM authorizations WHERE version = ?').run(version);
    this.#database.prepare('DELETE FROM permits WHERE id = ?').run(version);
  }

  allowRun(run: string, permit: Permit): void {
    this.#put(`run ${run}`, permit);
  }

  /**
   * Gives each active triggered run that originated on this node its own copy of its workflow's permit, so that the run
   * keeps it when the workflow is edited or removed.
   */
  noteTriggeredRuns(): void {
    for (const { active, runs, saved } of this.#repositories)
      for (const id of active.keys()) {
        const run = runs.get(id);
        if (run?.origin !== this.#platform.members.self().aid || this.#get(`run ${id}`) !== undefined) continue;
        const permit: Permit | undefined = this.#get(run.version) ?? earlierPermit(this.#database, run.version);
        if (permit === undefined) continue;
        const isTriggered =
          run.trigger.kind !== 'manual' &&
          permit.workflow.triggers !== undefined &&
          saved.get(run.workflow)?.version === run.version;
        if (isTriggered) this.allowRun(id, permit);
        else if (permit.author === undefined && run.author === undefined)
          this.allowRun(id, { ...permit, inputs: run.inputs });
      }
  }

  /** Returns this node's private permit for a run, if it has one. */
  ofRun(run: string): Permit | undefined {
    if (this.#get(`run ${run}`) === undefined) this.noteTriggeredRuns();
    return this.#get(`run ${run}`);
  }

  /**
   * Returns the admin for whom a step acts, or undefined unless the request matches the step as that admin allowed it.
   * Throws if the admin has lost the role, or an approval is missing.
   */
  async adminOf(
    { run, version, step, role, activity }: AttemptRequest,
    permit: Permit,
  ): Promise<Principal | undefined> {
    if ((permit.version ?? versionOf(permit.workflow)) !== version) return undefined;
    if (this.#repositories.some(({ runs }) => (runs.get(run)?.endedAt ?? null) !== null)) return undefined;
    const { workflow, inputs, author } = permit;
    const written = withoutScript(activityOf(workflow.steps[step] ?? {}, role) ?? {});
    if (!([2, 1] as const).some((rules) => isAsWritten(written, activity, { inputs, rules }))) return undefined;
    const { authority } = this.#platform;
    const principal = authority.ofAuthor(author, subjectOf(version), `workflow ${workflow.name}`);
    if (author !== undefined && this.#roleOf(author, version, permit) !== 'admin')
      throw new Fault(
        ERROR_CODE.operatorNotPermitted,
        `this step needs the role admin, which ${author.name} no longer has`,
      );
    const isApproved = (): boolean =>
      canStart(workflow, step, role === 'compensate', (gate) => this.#isApproved(run, gate, permit));
    // This node's copy of the store may not have the decision yet.
    if (!isApproved() && !(await this.#platform.store.get('trusted/decisions').then(isApproved)))
      throw new Fault(
        ERROR_CODE.operatorNotPermitted,
        'this step needs the role admin, and no admin has signed the approval before it',
      );
    return { ...principal, role: 'admin' };
  }

  #roleOf(author: Author, version: string, { isAuthorVerified = false }: Permit): string | null | undefined {
    const { authority, node } = this.#platform;
    return isAuthorVerified
      ? node.credentials.operator(author.key ?? '')?.role
      : authority.rightsOf(author, subjectOf(version)).role;
  }

  /**
   * Returns whether an admin has approved the approval step `gate`. Only a verified signature counts, because any
   * member can write a decision or request a step. A signature from well before the permit is refused, because it could
   * use an old session.
   */
  #isApproved(run: string, gate: string, { approved = [], author: permitted }: Permit): boolean {
    if (permitted === undefined || approved.includes(gate)) return true;
    const { authority, members } = this.#platform;
    return this.#repositories.some(({ decisions }) => {
      const author = decisions.get(`${run}/${gate}`)?.author;
      if (author === undefined || (author.node !== members.self().aid && author.at < permitted.at - SESSION_MS))
        return false;
      const { role, isVerified, isDelegated } = authority.rightsOf(author, approvalSubject(run, gate));
      return role === 'admin' && isVerified && isDelegated !== true;
    });
  }

  #get(id: string): Permit | undefined {
    const row = this.#database.prepare('SELECT permit FROM permits WHERE id = ?').get(id);
    return row && (JSON.parse(String(row['permit'])) as Permit);
  }

  #put(id: string, permit: Permit): void {
    const database = this.#database;
    const older = (table: string, column: string): string[] =>
      database
        .prepare(`SELECT ${column} AS id FROM ${table} ORDER BY rowid DESC LIMIT -1 OFFSET ?`)
        .all(NEWEST_KEPT)
        .map((row) => String(row['id']));
    for (const old of [...older('permits', 'id'), ...older('authorizations', 'version')])
      if (
        !this.#repositories.some(
          ({ definitions, active }) => (definitions.get(old) ?? active.get(old.slice('run '.length))) !== undefined,
        )
      )
        this.withdrawTriggers(old);
    database.prepare('REPLACE INTO permits VALUES (?, ?)').run(id, JSON.stringify(permit));
  }
}

/**
 * Returns whether `actual` is the activity `written` as this node would render it. Only values that the file takes from
 * a step, an item or the trigger may differ.
 */
export function isAsWritten(written: Activity, actual: Activity, scope: Scope): boolean {
  try {
    return hasSameKeys(written, actual, scope);
  } catch {
    // If rendering fails here, the coordinator could not have rendered it this way either.
    return false;
  }
}

function hasSameKeys(written: Activity, actual: Activity, scope: Scope): boolean {
  return (Object.keys({ ...written, ...actual }) as (keyof Activity)[]).every((key) => {
    if (!isOpen(written[key]))
      return isDeepStrictEqual(renderActivity({ [key]: written[key] }, scope)[key], actual[key]);
    if (isGranted(written) && key !== 'on' && key !== 'stdin')
      return hasClosedParts(written[key], actual[key], scope, (text) => toText(render(text, scope)));
    return (key !== 'with' && key !== 'args') || hasClosedParts(written[key], actual[key], scope);
  });
}

function hasClosedParts(
  written: unknown,
  actual: unknown,
  scope: Scope,
  renderText?: (text: string) => string,
): boolean {
  if (typeof written === 'string' && renderText !== undefined) return isOpen(written) || renderText(written) === actual;
  if (!isOpen(written) && renderText === undefined) return isDeepStrictEqual(renderDeep(written, scope), actual);
  if (typeof written !== 'object' || written === null) return true;
  if (
    typeof actual !== 'object' ||
    actual === null ||
    !isDeepStrictEqual(Object.keys(written).sort(), Object.keys(actual).sort())
  )
    return false;
  return Object.entries(written).every(([key, value]) =>
    hasClosedParts(value, (actual as Scope)[key], scope, renderText),
  );
}

/** Returns whether a value has a template that refers to anything but the inputs: a step, an item or the trigger. */
export function isOpen(value: unknown): boolean {
  if (typeof value === 'object' && value !== null) return Object.values(value).some(isOpen);
  if (typeof value !== 'string') return false;
  return splitTemplate(value).some(
    (part, index) => index % 2 === 1 && referencesOf(part).some(([root]) => root !== 'inputs'),
  );
}
