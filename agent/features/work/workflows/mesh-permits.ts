/**
 * Lets any node start the admin steps of a workflow that an admin saved with a key. The permit is an approved key, which
 * each voter approves only while the admin's session is valid, so no single node can make one later.
 */
import { hash } from 'node:crypto';
import * as z from 'zod';
import { allowsStandingApprovals } from '#agent/lib/requests/standing-approval.ts';
import type { Author } from '#agent/platform/authority/author.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Write } from '#mesh/store/types.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Permit } from './authorizations.ts';
import { defaultsOf } from './public/check.ts';
import type { SavedRecord } from './public/records.ts';
import { type Repository, subjectOf } from './repository.ts';

/** The key prefix of the permits, followed by the workflow's name. */
export const PERMIT_KEYS = 'approved/permits/';
const FULL_PREFIX = `workflows/${PERMIT_KEYS}`;
/** How long saving a workflow waits for the voters. A permit that they approve later still counts. */
const APPROVAL_MS_MAX = 5_000;

/** Any member can write the saved record and the definition, so a permit holds only while both are unchanged. */
export const meshPermit = z.strictObject({
  /** The store revision of the saved record. */
  revision: z.int(),
  /** The SHA-256 digest of the definition. */
  digest: z.string(),
});
type MeshPermit = z.output<typeof meshPermit>;

export class MeshPermits {
  readonly #platform: Platform;
  readonly #repository: Repository;

  constructor(platform: Platform, repository: Repository) {
    this.#platform = platform;
    this.#repository = repository;
  }

  /** Whether the workflow has a permit as it is saved now. */
  has(name: string): boolean {
    return this.#isCurrent(name, this.#platform.store.local.get(PERMIT_KEYS + name)?.value);
  }

  /** Returns the permit that covers a run which a trigger or an admin with a key has started, or else undefined. */
  ofRun(id: string): Permit | undefined {
    const run = this.#repository.runs.get(id);
    const saved = run && this.#repository.saved.get(run.workflow);
    if (run === undefined || saved?.version !== run.version || run.retry !== null || !this.has(run.workflow))
      return undefined;
    const isTriggered = run.trigger.kind !== 'manual';
    const author = isTriggered ? saved.author : run.author;
    // A revoked author keeps the permit, so that the step fails with that reason.
    if (!isTriggered && !this.#isAdminWithKey(author, run.version)) return undefined;
    const workflow = this.#repository.definitions.get(run.version);
    if (workflow === undefined) return undefined;
    return { workflow, version: run.version, inputs: defaultsOf(workflow), author, isAuthorVerified: isTriggered };
  }

  /** Whether the voters would approve a permit for this record now. */
  isObtainable({ author, version }: SavedRecord): boolean {
    if (author === undefined || !this.#isAdminWithKey(author, version)) return false;
    const hasValidSession = this.#platform.authority.ofPeer(author.node, author.session).key === author.key;
    return hasValidSession && allowsStandingApprovals(this.#platform);
  }

  /** Requests the permit of a workflow that this node has just saved. Without it, the workflow stays tied to this node. */
  async request(name: string): Promise<void> {
    const { store, log } = this.#platform;
    const stale = store.local.list(PERMIT_KEYS).entries.filter(({ key }) => {
      const other = key.slice(PERMIT_KEYS.length);
      return other !== name && this.#repository.saved.get(other) === undefined;
    });
    const writes: Write<unknown>[] = [
      { kind: 'put', key: PERMIT_KEYS + name, value: this.#currentOf(name) },
      ...stale.map(({ key }) => ({ kind: 'delete', key }) as const),
    ];
    try {
      const pending = await store.requestApproval({ writes }, `run workflow ${name} on any node`, true);
      await pending.result(AbortSignal.timeout(APPROVAL_MS_MAX));
    } catch (error) {
      log('warning', `the admin steps of workflow ${name} run only on this node for now: ${messageOf(error)}`);
    }
  }

  /** Whether a voter may approve these writes of the node `by` without asking a person. */
  mayWrite(writes: readonly Write<unknown>[], by: string): boolean {
    const isAllowed = (write: Write<unknown>): boolean => {
      if (!('key' in write) || !write.key.startsWith(FULL_PREFIX)) return false;
      const name = write.key.slice(FULL_PREFIX.length);
      const saved = this.#repository.saved.get(name);
      if (write.kind === 'delete') return saved === undefined;
      return (
        write.kind === 'put' &&
        saved?.author?.node === by &&
        this.isObtainable(saved) &&
        this.#isCurrent(name, write.value)
      );
    };
    return writes.some(({ kind }) => kind === 'put') && writes.every(isAllowed);
  }

  #isAdminWithKey(author: Author | undefined, version: string): boolean {
    const { role, isVerified } = this.#platform.authority.rightsOf(author, subjectOf(version));
    return author?.key !== undefined && role === 'admin' && isVerified;
  }

  #isCurrent(name: string, value: unknown): boolean {
    const { data } = meshPermit.safeParse(value);
    const current = data && this.#currentOf(name);
    return current !== undefined && current.revision === data?.revision && current.digest === data.digest;
  }

  #currentOf(name: string): MeshPermit | undefined {
    const { saved, definitions } = this.#repository;
    const definition = definitions.get(saved.get(name)?.version ?? '');
    return definition && { revision: saved.revisionOf(name), digest: hash('sha256', canonicalJson(definition), 'hex') };
  }
}
