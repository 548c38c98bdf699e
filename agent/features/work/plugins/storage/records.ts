/** The plugins' keys in the replicated store. */
import * as z from 'zod';
import { authorSchema } from '#agent/platform/authority/author.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { UNDO_KEPT_MS } from '#agent/platform/definitions/undo-points.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { Fault } from '#core/errors/fault.ts';
import { didYouMean } from '#core/terminal/suggest.ts';
import type { Entry, Write } from '#mesh/store/types.ts';
import { type Author, author, type Grant, grant, release } from '../model/schemas.ts';
import { errors } from '../model/errors.ts';

export const KEYS = {
  installations: 'trusted/',
  grants: 'approved/grants/',
  authors: 'approved/authors/',
  disabled: 'disabled/',
  data: 'data/',
  /**
   * The prefix of the keys `ID/DIGEST`, which keep a release available for undo. The value is the time at which a
   * member changed that installation without an operator's key.
   */
  retained: 'retained/',
} as const;

export const installation = z.object({
  /** A random id, so that the grants of an earlier installation under the same name do not apply. */
  id: z.string().regex(/^[0-9a-f]{16}$/),
  /** The kept releases, the current version first. */
  releases: z.tuple([release], release),
  nodes: z.array(z.string()),
  /** Who installed or last resumed the plugin. This is not the package's signer, whose type is `Author`. */
  installer: authorSchema.optional(),
});
export type Installation = z.infer<typeof installation>;

/** Returns the subject text that is signed to record who installed a plugin. */
export const subjectOf = ({ id }: Pick<Installation, 'id'>): string => `plugin ${id}`;

/** The record that a plugin is disabled. It applies only while the installation has this `revision`. */
const disabled = z.object({ revision: z.int(), reason: z.string().max(1_000) });

export class Records {
  readonly installations: FeatureStore<Installation>;
  readonly disabled: FeatureStore<z.infer<typeof disabled>>;
  /** Why a node runs no plugins, under the key `NODE_ID/suspended`. */
  readonly suspensions: FeatureStore<string>;
  readonly #platform: Platform;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.installations = platform.store.at(KEYS.installations, installation);
    this.disabled = platform.store.at(KEYS.disabled, disabled);
    this.suspensions = platform.store.at('nodes/', z.string().max(1_000));
  }

  all(): readonly Entry<Installation>[] {
    return this.installations.local.list('').entries;
  }

  find(name: string): Entry<Installation> {
    const found = this.installations.local.get(name);
    if (found !== undefined) return found;
    const hint = didYouMean(
      name,
      this.all().map(({ key }) => key),
    );
    throw new Fault(errors.pluginNotInstalled, `there is no plugin '${name}'${hint}`);
  }

  /**
   * Returns the installations and packages that `sentinel undo` may restore. Their data and grants must not be deleted.
   */
  retained(): readonly { readonly id: string; readonly digest: string }[] {
    return this.#retentions(false).map((key) => {
      const [id = '', digest = ''] = key.split('/');
      return { id, digest };
    });
  }

  /**
   * Returns the writes to add to the transaction in which `by` changes or removes an installation. They delete expired
   * retentions and, if `by` is a single member that acts without an operator's key or a quorum, retain the
   * installation's releases for undo.
   */
  retain(before: Installation | undefined, by: Principal): readonly Write<unknown>[] {
    const { authority, clock } = this.#platform;
    const expired = this.#retentions(true).map((key) => ({ kind: 'delete', key: KEYS.retained + key }) as const);
    if (before === undefined || !authority.isLoneMember(by)) return expired;
    const keys = before.releases.map(({ digest }) => `${KEYS.retained}${before.id}/${digest}`);
    return [...expired, ...keys.map((key) => ({ kind: 'put', key, value: clock.wall() }) as const)];
  }

  #retentions(areExpired: boolean): readonly string[] {
    const { store, state } = this.#platform;
    const cutoff = state.retention.cutoff(UNDO_KEPT_MS);
    const { entries } = store.at(KEYS.retained, z.number()).local.list('');
    return entries.filter(({ value }) => (areExpired ? value < cutoff : value >= cutoff)).map(({ key }) => key);
  }

  grantsOf({ id }: Pick<Installation, 'id'>): readonly Grant[] {
    return this.#platform.store
      .at(KEYS.grants, grant)
      .local.list(`${id}/`)
      .entries.map(({ value }) => value);
  }

  whyDisabled({ key, revision, value }: Entry<Installation>): string | undefined {
    const { ended } = this.#platform.authority.rightsOf(value.installer, subjectOf(value));
    if (ended !== null) return `its installer's rights have ended: ${ended}`;
    const record = this.disabled.local.get(key)?.value;
    return record?.revision === revision ? record.reason : undefined;
  }

  async authors(): Promise<Author[]> {
    const { api, store } = this.#platform;
    const listed = store.at(KEYS.authors, author).local.list('').entries;
    const operators = (await api.call('approvals.operators', {})).filter(
      ({ role, key }) => role !== 'viewer' && !listed.some((each) => each.key === key),
    );
    return [
      ...listed.map(({ value }) => value),
      ...operators.map(({ name, key, role }): Author => ({ name, key, status: role === 'admin' ? 'pinned' : 'known' })),
    ];
  }
}
