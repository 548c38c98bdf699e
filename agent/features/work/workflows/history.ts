/** Follows the changes to saved workflows, so that they appear in the timeline and can be undone. */
import { stepOf } from './public/plans/graph.ts';
import type { Author } from '#agent/platform/authority/author.ts';
import { attribution, DefinitionHistory } from '#agent/platform/definitions/definition-history.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { RevertReport } from '#agent/platform/contract/revert.ts';
import type { Authorizations } from './authorizations.ts';
import type { Workflow } from './public/definition.ts';
import { WORKFLOW_LIMITS as LIMITS } from './public/limits.ts';
import type { SavedRecord } from './public/records.ts';
import { type Change, type Repository, subjectOf } from './repository.ts';

interface Saved {
  readonly record: SavedRecord;
  readonly workflow: Workflow;
}

const removalOf = (name: string): string => `removal of workflow ${name}`;

export class History {
  readonly close: () => void;
  readonly #platform: Platform;
  readonly #repository: Repository;
  readonly #authorizations: Authorizations;
  readonly #history: DefinitionHistory<Saved>;

  constructor(platform: Platform, repository: Repository, authorizations: Authorizations) {
    this.#platform = platform;
    this.#repository = repository;
    this.#authorizations = authorizations;
    this.#history = new DefinitionHistory<Saved>(platform, {
      activity: 'workflows',
      keyOf: (name) => `trusted/saved/${name}`,
      expires: ({ record: { schedule } }) =>
        schedule !== undefined && stepOf(schedule.steps, 'schedule')?.timing.kind === 'once',
      describe: (name, saved, before) => {
        const sentence = (saved ?? before)?.record.schedule?.sentence;
        const what = sentence === undefined ? `workflow ${name}` : `${name} ("${sentence}")`;
        return saved === null
          ? { code: 'WORKFLOW_REMOVED', text: `${what} was removed` }
          : { code: 'WORKFLOW_SAVED', text: `${what} was saved` };
      },
    });
    const loop = platform.health.loop('keeping earlier versions of workflows');
    const observe = (): void => void loop.run(() => this.#observe());
    const subscriptions = [repository.saved.onChange('', observe), repository.removed.onChange('', observe)];
    this.close = () => subscriptions.forEach((unsubscribe) => unsubscribe());
    observe();
  }

  /**
   * Returns the newest earlier version of a workflow that differs from the saved one, or undefined if there is none.
   */
  previous(name: string): Saved | undefined {
    const current = this.#repository.saved.get(name)?.version;
    return this.#history.find(name, ({ record }) => record.version !== current);
  }

  /** Returns the writes that remove a workflow and record who removed it. */
  removal(name: string, principal: Principal): readonly Change[] {
    const { removed } = this.#repository;
    const surplus = removed
      .list()
      .filter(({ key }) => key !== name)
      .toSorted((a, b) => b.revision - a.revision)
      .slice(LIMITS.savedMax);
    return [
      ...this.#repository.remove(name),
      removed.put(name, this.#platform.authority.sign(principal, removalOf(name))),
      ...surplus.map(({ key }) => removed.delete(key)),
    ];
  }

  /**
   * Reverts the changes that a node made to saved workflows after `since`. A restored workflow has its earlier author
   * again.
   */
  async revert(
    request: { readonly node: string; readonly since: number; readonly dryRun: boolean },
    principal: Principal,
  ): Promise<RevertReport> {
    const repository = this.#repository;
    await this.#platform.store.get('trusted/saved');
    this.#observe();
    return this.#history.revert(
      { ...request, what: 'workflows' },
      (name) => this.#saved(repository.saved.get(name)),
      async (name, saved) => {
        const now = Math.round(this.#platform.clock.now().wall);
        const writes =
          saved === null ? this.removal(name, principal) : repository.save(saved.workflow, saved.record, now);
        await repository.commit([...writes, attribution(this.#platform, name, principal)]);
        this.#platform.authority.record(principal, {
          code: 'WORKFLOW_REVERTED',
          text: `a change to workflow ${name} was reverted`,
          data: { name },
        });
      },
    );
  }

  #saved(record: SavedRecord | undefined): Saved | null {
    const workflow = record && this.#repository.definitions.get(record.version);
    return record === undefined || workflow === undefined ? null : { record, workflow };
  }

  #observe(): void {
    const { saved, removed } = this.#repository;
    const note = (
      name: string,
      revision: number,
      value: Saved | null,
      author: Author | undefined,
      subject: string,
    ): void => {
      const before = this.#history.observe({ name, revision, value, author, subject })?.record.version;
      const isKept =
        value !== null && before === value.record.version && value.record.origin === this.#platform.members.self().aid;
      // Only an admin's change withdraws the replaced version's permit. After another member's change the permit stays,
      // so that `sentinel undo` can restore that version.
      if (before !== undefined && !isKept && this.#platform.authority.rightsOf(author, subject).role === 'admin') {
        this.#authorizations.noteTriggeredRuns();
        this.#authorizations.withdrawTriggers(before);
      }
    };
    for (const { key, revision, value } of saved.list()) {
      const found = this.#saved(value);
      if (found !== null) note(key, revision, found, value.author, subjectOf(value.version));
    }
    for (const { key, revision, value } of removed.list())
      if (saved.get(key) === undefined) note(key, revision, null, value, removalOf(key));
    this.#history.observeDeletions();
  }
}
