/** Accounts for changes of services: in the timeline, to Sentinel, and by undoing them. It keeps its own history, since a member can erase the replicated one. */
import { fieldDiffs, labelOf } from '#agent/lib/services/difference.ts';
import type { Api, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import { DefinitionHistory } from '#agent/platform/definitions/definition-history.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { revertReport, type RevertReport } from '#agent/platform/contract/revert.ts';
import { isFault } from '#core/errors/fault.ts';
import type { ServiceSpec } from '#agent/lib/services/spec.ts';
import type { Change } from './history.ts';
import type { Parts } from './parts.ts';
import { subjectOf } from './permissions.ts';
import { KEYS, type Records } from './records.ts';
import type { Registry } from './registry.ts';
import { versionOf } from '#agent/lib/services/versions.ts';

export class Changes {
  readonly close: () => void;
  readonly #records: Records;
  readonly #registry: Registry;
  readonly #history: DefinitionHistory<ServiceSpec>;

  /** Follows the store, because a change that needs approval takes effect after its request. */
  constructor({ platform, records }: Parts, registry: Registry) {
    this.#records = records;
    this.#registry = registry;
    this.#history = new DefinitionHistory<ServiceSpec>(platform, {
      activity: 'services',
      keyOf: (name) => KEYS.definitions + name,
      describe: (name, spec, before) => {
        const state =
          spec === null ? '' : ` (version ${versionOf(spec).slice(0, 7)}, replicas: ${String(spec.replicas)})`;
        const action =
          this.#recorded(name, records.definitions.lastChange(name)?.revision)?.action ?? actionOf(spec, before);
        return {
          code: 'SERVICE_CHANGED',
          text: `service ${name}${state} was ${action === 'undone' ? 'reverted' : action}`,
          data: { service: name },
        };
      },
    });
    const loop = platform.health.loop('keeping earlier versions of services');
    const observe = (): void => void loop.run(() => this.#observe());
    this.close = platform.store.onChange(KEYS.definitions, observe);
    observe();
  }

  /** The replicated history, or what this node saw if that is gone. */
  historyOf(name: string): readonly Change[] {
    const replicated = this.#records.historyOf(name);
    if (replicated.length > 0) return replicated;
    return this.#history.versions(name).map(({ seenAt, value: spec, by: author }, index, all) => ({
      at: seenAt,
      node: author?.node ?? '',
      action: actionOf(spec, all[index - 1]?.value ?? null),
      spec,
      author,
    }));
  }

  async revert({ dryRun, ...span }: ParsedInputOf<Api['services.revert-node']>, by: Principal): Promise<RevertReport> {
    const { entries } = await this.#records.definitions.list('');
    this.#observe();
    const { wanted, skips } = this.#history.planRevert(
      span,
      (name) => entries.find(({ key }) => key === name)?.value.spec ?? null,
    );
    const changes: RevertReport['changes'] = [];
    const revert = async (name: string, spec: ServiceSpec | null): Promise<void> => {
      const current = entries.find(({ key }) => key === name);
      if (spec === null) {
        await this.#registry.remove(name, by, 'undone', dryRun);
        return void changes.push({ name, action: 'stop it' });
      }
      const request = {
        name,
        spec,
        ifRevision: current?.revision ?? 0,
        skipPlacement: true,
        action: 'undone',
      } as const;
      const { change, needsApproval } = await this.#registry.apply({ ...request, dryRun: true }, by);
      const command =
        current === undefined ? `robonet service restore ${name}` : `robonet service update ${name} --rollback`;
      if (needsApproval) return void skips.push({ name, reason: `it needs approval again; run \`${command}\`` });
      if (change === 'unchanged') return;
      if (!dryRun) await this.#registry.apply(request, by);
      changes.push({
        name,
        action:
          current === undefined
            ? 'restore it'
            : `change ${fieldDiffs(current.value.spec, spec).map(labelOf).join(', ')} back`,
      });
    };
    // Stopping comes first, to make room for the services that return.
    for (const [name, spec] of [...wanted].sort(([, a], [, b]) => Number(b === null) - Number(a === null)))
      await revert(name, spec).catch((error: unknown) => {
        if (!isFault(error)) throw error;
        skips.push({ name, reason: error.message });
      });
    return revertReport('services', changes, skips);
  }

  #observe(): void {
    const { definitions, histories } = this.#records;
    const note = (name: string, revision: number, spec: ServiceSpec | null): void =>
      void this.#history.observe({
        name,
        revision,
        value: spec,
        author: this.#recorded(name, revision)?.author,
        subject: subjectOf(name, spec),
      });
    const { entries } = definitions.local.list('');
    for (const { key, revision, value } of entries) note(key, revision, value.spec);
    for (const { key, revision, value } of histories.local.list('').entries)
      if (value.at(-1)?.spec === null && !entries.some((entry) => entry.key === key)) note(key, revision, null);
    this.#history.observeDeletions();
  }

  /** The entry of the replicated history that was written at this revision. */
  #recorded(name: string, revision: number | undefined): Change | undefined {
    const [entry] = this.#records.histories.local.list(name, { limit: 1 }).entries;
    return entry?.key === name && entry.revision === revision ? entry.value.at(-1) : undefined;
  }
}

function actionOf(spec: ServiceSpec | null, before: ServiceSpec | null): Change['action'] {
  return spec === null ? 'stopped' : before === null ? 'created' : 'updated';
}
