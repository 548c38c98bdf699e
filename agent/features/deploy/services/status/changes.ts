/**
 * Records changes of services for the timeline, for Sentinel, and for undoing them. Keeps a local history, since a
 * member can erase the replicated history.
 */
import { DefinitionHistory } from '#agent/platform/definitions/definition-history.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import type { Span } from '#agent/platform/definitions/undo-points.ts';
import { withCiphertext } from '../public/sealed-spec.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Change } from '../records/history.ts';
import type { Parts } from '../cluster/parts.ts';
import { subjectOf } from '../cluster/permissions.ts';
import { KEYS, Records } from '../records/records.ts';
import { versionOf } from '../public/versions.ts';

export class Changes {
  readonly close: () => void;
  readonly #records: Records;
  /** The records without decryption. The local history is on disk, and this node may only have borrowed a key. */
  readonly #stored: Records;
  readonly #history: DefinitionHistory<ServiceSpec>;

  /** Follows the store, because a change that needs approval takes effect after its request. */
  constructor({ platform, records }: Parts) {
    this.#records = records;
    this.#stored = new Records(platform.store);
    this.#history = new DefinitionHistory<ServiceSpec>(platform, {
      activity: 'services',
      keyOf: (name) => KEYS.definitions + name,
      isRewrite: isEncryptionOf,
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

  /** Returns a service's replicated history, or the changes that this node saw if that history is gone. */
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

  async planRevert(span: Span): Promise<ReturnType<DefinitionHistory<ServiceSpec>['planRevert']>> {
    const { entries } = await this.#stored.definitions.list('');
    this.#observe();
    return this.#history.planRevert(span, (name) => entries.find(({ key }) => key === name)?.value.spec ?? null);
  }

  #observe(): void {
    const { definitions, histories } = this.#stored;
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

/** Whether `after` is `before` with its values encrypted. An app with only files keeps its definition as it is. */
function isEncryptionOf(before: ServiceSpec, after: ServiceSpec): boolean {
  const expected = after.sealed === undefined ? before : withCiphertext(before, after.sealed);
  return versionOf(before) === versionOf(after) && canonicalJson(expected) === canonicalJson(after);
}

function actionOf(spec: ServiceSpec | null, before: ServiceSpec | null): Change['action'] {
  return spec === null ? 'stopped' : before === null ? 'created' : 'updated';
}
