/** Whether a version may run: its author's current rights, and the approval of its grant and secrets. */
import * as z from 'zod';
import { type Author, authorSchema } from '#agent/platform/authority/author.ts';
import { dependsOn, type Holder } from '#agent/platform/authority/dependants.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import {
  deviceOf,
  isMovingIn,
  isPairedManager,
  isProtected,
  protect,
  PROTECTED_KEYS,
} from '#agent/platform/definitions/protected-services.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import type { Write } from '#mesh/store/types.ts';
import { withReferences } from '../public/hidden-values.ts';
import { neighboursOf } from '../public/networks.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Definition, Records } from '../records/records.ts';
import { isPrivileged, reachesBeyondItself, versionOf, withdraws } from '../public/versions.ts';
import { isOpenToManagers } from '../records/open-to-managers.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { coversImage, Delegations } from '../records/delegations.ts';
import type { Touch } from '#agent/platform/contract/effects.ts';
import type { Item } from '#agent/platform/inventory/item.ts';

/**
 * The key prefixes of an approval, each followed by `NAME/VERSION`. One approved transaction writes all three keys. Any
 * trusted member can delete the `active` key, which withdraws the approval. Nobody can create it again at the
 * approval's revision.
 */
export const APPROVAL_KEYS = {
  approvals: 'approved/',
  scopes: 'approved/_scopes/',
  active: 'trusted/active-approvals/',
} as const;

const scope = z.object({ replicas: z.int(), author: authorSchema });

export interface Approved {
  readonly spec: ServiceSpec;
  readonly author: Author;
}

/** Returns the text that the author of a definition signs. A null `spec` means that the service is stopped. */
export const subjectOf = (name: string, spec: ServiceSpec | null): string =>
  `service ${name} ${spec === null ? 'stopped' : versionOf(spec)}`;

export class Permissions {
  readonly delegations: Delegations;
  readonly #platform: Pick<Platform, 'store' | 'authority' | 'members'>;
  readonly #records: Records;
  readonly #scopes: FeatureStore<z.infer<typeof scope>>;

  constructor(platform: Pick<Platform, 'store' | 'authority' | 'members'>, records: Records) {
    this.#platform = platform;
    this.#records = records;
    this.delegations = new Delegations(platform.store, records);
    this.#scopes = platform.store.at(APPROVAL_KEYS.scopes, scope).cached();
  }

  /** Returns why the replicas of this version must stop because the rights of an author have ended, or null. */
  revocation(name: string, spec: ServiceSpec, author: Author | undefined): string | null {
    const base = this.#baseOf(name, spec);
    return this.#ended(name, spec, author) ?? this.#ended(name, base, this.#scopeOf(name, base)?.value.author);
  }

  /** Returns why no replica of this version may start, or null if replicas may start. */
  refusal(name: string, spec: ServiceSpec, author: Author | undefined, replicas: number): string | null {
    return (
      this.revocation(name, spec, author) ??
      (this.#isApproved(name, this.#baseOf(name, spec), replicas) ? null : 'its grant or secrets are not approved')
    );
  }

  revokedAuthor(name: string, definition: Definition): Author | undefined {
    return this.#authorsOf(name, definition).find(
      ({ key, ...author }) =>
        key !== undefined && this.#platform.authority.revocationOf({ ...author, key }) !== undefined,
    );
  }

  /** Returns the services that stop, or need a review, when the holder's rights end. */
  dependants(holder: Holder): readonly Item[] {
    return this.#records.all().flatMap(({ key: name, value, revision }): Item[] => {
      const authors = this.#authorsOf(name, value).filter((each) => dependsOn(each, holder));
      if (authors.length === 0) return [];
      const ends = holder.isBan || authors.some((each) => !this.#survivesRevocation(name, value.spec, each));
      const what = ends ? `service ${name}` : `the authorship of ${name}, which keeps running`;
      // Viewers can read this call.
      const input = { name, spec: withReferences(value.spec), ifRevision: revision, adopt: true };
      const next = `robonet service update ${name} --adopt`;
      return [{ kind: 'app', name, dependant: { what, ends, next, adoption: { method: 'services.apply', input } } }];
    });
  }

  /** Whether the service is marked as protected, or has a privileged version in use. An older agent writes no mark. */
  isProtected(name: string): boolean {
    return isProtected(this.#platform, name) || this.#versionsInUse(name).some(isPrivileged);
  }

  /**
   * Marks each privileged service as protected. Other features read only the mark, which an older agent did not write
   * and a modified agent can delete.
   */
  async addMissingMarks(): Promise<void> {
    for (const { key, value } of this.#records.all()) if (isPrivileged(value.spec)) await protect(this.#platform, key);
  }

  touchOf(name: string, action: string): Touch {
    return { kind: 'app', name, action, isProtected: this.isProtected(name) };
  }

  /**
   * Returns the protected services that share a network with this definition. Its containers reach their unpublished
   * ports, so whoever controls it must be allowed to control them.
   */
  protectedNeighbours(name: string, spec: ServiceSpec | undefined): readonly string[] {
    const all = this.#records.all().map(({ key, value }) => ({ name: key, spec: value.spec }));
    return neighboursOf({ name, spec: spec ?? {} }, all).flatMap((other) =>
      this.isProtected(other.name) ? other.name : [],
    );
  }

  /** Whether this definition shares a network with a protected service that the principal may not change. */
  reachesClosedService(name: string, spec: ServiceSpec, by: Principal): boolean {
    // The preparation of a move from Docker has been approved with its networks.
    const prepared = isMovingIn(this.#platform, name, by)
      ? this.#records.definitions.local.get(name)?.value.spec
      : undefined;
    const approved = this.protectedNeighbours(name, prepared);
    return this.protectedNeighbours(name, spec)
      .filter((other) => !approved.includes(other))
      .some((other) => (by.isManager === true ? !this.isOpenToManagers(other) : this.isClosedTo(other, by)));
  }

  /** Whether the service is protected, and the principal is neither an admin nor moving it in from Docker. */
  isClosedTo(name: string, principal: Principal): boolean {
    if (isMovingIn(this.#platform, name, principal)) return false;
    return this.isProtected(name) && !this.#platform.authority.actsAsAdmin(principal);
  }

  isOpenToManagers(name: string): boolean {
    return isOpenToManagers(this.#platform, this.#records, name);
  }

  /** Whether the principal, of this node or another, is a manager who may change the app without an admin. */
  isManagedBy(name: string, by: Principal): boolean {
    const isManager = by.isManager === true || isPairedManager(this.#platform, by);
    return isManager && deviceOf(this.#platform, by.key)?.isConfirmed === true && this.isOpenToManagers(name);
  }

  /**
   * Whether the service is protected after this change, so that changing it needs an admin. A null `spec` means that
   * the service is stopped.
   */
  protects(name: string, spec: ServiceSpec | null, by: Principal): boolean {
    return (
      this.isProtected(name) ||
      (spec !== null && (isPrivileged(spec) || (hasVolumes(spec) && this.#platform.authority.isAdmin(by))))
    );
  }

  protect(name: string, spec: ServiceSpec | null, by: Principal): readonly Write<unknown>[] {
    return this.protects(name, spec, by) && !isProtected(this.#platform, name)
      ? [{ kind: 'put', key: PROTECTED_KEYS + name, value: true }]
      : [];
  }

  /** Whether `spec` needs a new approval before it can become the service's definition. */
  needsApproval(name: string, spec: ServiceSpec): boolean {
    if (!isPrivileged(spec)) return false;
    if (this.refusal(name, spec, undefined, spec.replicas) !== null) return true;
    const current = this.#records.definitions.local.get(name)?.value.spec;
    if (current === undefined || withdraws(current, spec)) return true;
    // An older agent's approval records no replica count.
    return this.#scopeOf(name, this.#baseOf(name, spec)) === undefined && spec.replicas > current.replicas;
  }

  /** Whether this version has had an approval, which may have ended since. */
  wasApproved(name: string, spec: ServiceSpec): boolean {
    return [spec, this.#baseOf(name, spec)].some(
      (each) => this.#platform.store.local.get(`${APPROVAL_KEYS.approvals}${name}/${versionOf(each)}`) !== undefined,
    );
  }

  /**
   * Returns the writes that approve these versions, for an approved transaction. The writes also delete unused
   * approvals, because no other kind of transaction may delete them.
   */
  approve(name: string, versions: readonly Approved[]): readonly Write<unknown>[] {
    const { store } = this.#platform;
    const idOf = (spec: ServiceSpec): string => `${name}/${versionOf(spec)}`;
    const used = [...versions.map(({ spec }) => spec), ...this.#versionsInUse(name)].map(idOf);
    const unused = store.local
      .list(`${APPROVAL_KEYS.approvals}${name}/`)
      .entries.map(({ key }) => key.slice(APPROVAL_KEYS.approvals.length))
      .filter((other) => !used.includes(other));
    return [
      ...unused.flatMap((other) =>
        Object.values(APPROVAL_KEYS).map((prefix): Write<unknown> => ({ kind: 'delete', key: prefix + other })),
      ),
      ...versions.flatMap(({ spec, author }): Write<unknown>[] => [
        { kind: 'put', key: APPROVAL_KEYS.approvals + idOf(spec), value: true },
        { kind: 'put', key: APPROVAL_KEYS.scopes + idOf(spec), value: { replicas: spec.replicas, author } },
        { kind: 'put', key: APPROVAL_KEYS.active + idOf(spec), value: true },
      ]),
    ];
  }

  /**
   * Returns the writes that end the approval of each version with a privilege that `next` lacks, except the version
   * that `next` would fall back to. A null `next` ends all approvals.
   */
  withdraw(name: string, next: ServiceSpec | null): readonly Write<unknown>[] {
    const kept = next === null ? [] : this.#keptBy(name, next);
    const keys = kept.map((spec) => `${APPROVAL_KEYS.active}${name}/${versionOf(spec)}`);
    const { entries } = this.#platform.store.local.list(`${APPROVAL_KEYS.active}${name}/`);
    return entries.filter(({ key }) => !keys.includes(key)).map(({ key }) => ({ kind: 'delete', key }));
  }

  /**
   * Returns the writes that end the approval which `withdraw` left to the fallback version. Call this once `current`
   * has passed its probation.
   */
  withdrawFallback(name: string, current: ServiceSpec): readonly Write<unknown>[] {
    const earlier = Object.values(this.#records.placementOf(name).versions);
    return earlier.some((spec) => isPrivileged(spec) && withdraws(current, spec)) ? this.withdraw(name, current) : [];
  }

  /**
   * Returns this node's writes, as the delegate or a witness, if `node` may deploy `spec` without a new approval, and
   * otherwise undefined. Only the images of `spec` may differ from `current`.
   */
  delegatedUpdate(
    node: string,
    name: string,
    current: ServiceSpec,
    spec: ServiceSpec,
  ): readonly Write<unknown>[] | undefined {
    const delegation = this.delegations.activeOf(name);
    const isCovered = Object.entries(spec.containers ?? {}).every(([key, { image }]) =>
      coversImage(delegation, current.containers?.[key]?.image, image),
    );
    if (delegation?.node !== node || !isCovered || this.needsApproval(name, current)) return undefined;
    const self = this.#platform.members.self().aid;
    return isPrivileged(spec)
      ? this.delegations.record(self, name, spec, this.#baseOf(name, current), this.#versionsInUse(name))
      : [];
  }

  #keptBy(name: string, next: ServiceSpec): readonly ServiceSpec[] {
    const { proven, isProvisional, versions } = this.#records.placementOf(name);
    const version = versionOf(next);
    const mayBeUndone = next.containers !== undefined && next.replicas > 0 && (proven[0] !== version || isProvisional);
    const fallback = mayBeUndone ? versions[proven.find((each) => each !== version) ?? ''] : undefined;
    return [
      ...[next, fallback ?? next].flatMap((spec) => [spec, this.#baseOf(name, spec)]),
      ...this.#versionsInUse(name).filter((earlier) => !withdraws(next, earlier)),
    ];
  }

  /** The definition whose approval counts for `spec`. */
  #baseOf(name: string, spec: ServiceSpec): ServiceSpec {
    return this.#isApproved(name, spec, 0) ? spec : (this.delegations.baseOf(name, spec) ?? spec);
  }

  #versionsInUse(name: string): readonly ServiceSpec[] {
    const current = this.#records.definitions.local.get(name)?.value.spec;
    const specs = current === undefined ? [] : [current, ...Object.values(this.#records.placementOf(name).versions)];
    return specs.flatMap((spec) => [spec, this.#baseOf(name, spec)]);
  }

  /** An approval covers one version, up to a number of replicas, and ends when the service is stopped. */
  #isApproved(name: string, spec: ServiceSpec, replicas: number): boolean {
    if (!isPrivileged(spec)) return true;
    const { local } = this.#platform.store;
    const id = `${name}/${versionOf(spec)}`;
    const approvedAt = local.get(APPROVAL_KEYS.approvals + id)?.revision ?? 0;
    if (approvedAt < (this.#records.definitions.local.get(name)?.created ?? Infinity)) return false;
    const scoped = this.#scopeOf(name, spec);
    return (
      scoped === undefined ||
      (local.get(APPROVAL_KEYS.active + id)?.revision === approvedAt && replicas <= scoped.value.replicas)
    );
  }

  /**
   * Returns the replica count and author that were recorded with a version's approval. Undefined if an older agent
   * requested the approval.
   */
  #scopeOf(name: string, spec: ServiceSpec): ReturnType<FeatureStore<z.infer<typeof scope>>['local']['get']> {
    const id = `${name}/${versionOf(spec)}`;
    const entry = this.#scopes.local.get(id);
    return entry?.revision === this.#platform.store.local.get(APPROVAL_KEYS.approvals + id)?.revision
      ? entry
      : undefined;
  }

  /**
   * Whether the service keeps running after its author's paired browser is revoked, so that a lost phone does not stop
   * the apps. A manager's grant survives, since an admin approved it. An admin's grant does not, since the same browser
   * approved it.
   */
  #survivesRevocation(name: string, spec: ServiceSpec, author: Author | undefined): boolean {
    const role = deviceOf(this.#platform, author?.key)?.role;
    return role === 'manager' || (role === 'admin' && !reachesBeyondItself(name, spec));
  }

  /** Returns the authors of the definition and of the request that approved it. */
  #authorsOf(name: string, { spec, author }: Definition): readonly Author[] {
    return [author, this.#scopeOf(name, this.#baseOf(name, spec))?.value.author].filter((each) => each !== undefined);
  }

  #ended(name: string, spec: ServiceSpec, author: Author | undefined): string | null {
    const { role, ended, isRevoked } = this.#platform.authority.rightsOf(author, subjectOf(name, spec));
    if (isRevoked === true && this.#survivesRevocation(name, spec, author)) return null;
    return role === 'viewer' ? `${author?.name ?? 'its author'} may now only view the mesh` : ended;
  }
}
