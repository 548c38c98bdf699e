/**
 * The earlier versions of a feature's replicated definitions, as this node saw them. They are in its private folder, so the node that
 * changes a definition cannot also erase its history.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { MINUTE, type Millis } from '#core/time/time.ts';
import type { ActivityKind } from '../contract/activity.ts';
import { type Author, authorSchema } from '../authority/author.ts';
import type { Change } from '../authority/authority.ts';
import type { Platform } from '../feature.ts';
import type { Principal } from '../contract/principal.ts';
import { revertReport, type RevertReport } from '../contract/revert.ts';
import type { Span } from './undo-points.ts';

const FOLDER = 'history';
/** The most earlier versions that are kept of each definition. */
const VERSIONS_MAX = 10;
const NAMES_MAX = 300;
/** The greatest age at which a newly seen change is still reported to the timeline and to Sentinel. */
const RECENT_MS = 5 * MINUTE;
/**
 * The time after a start during which a definition without an author counts as an old one, replayed from the mesh log.
 */
const CATCH_UP_MS = MINUTE;

const version = z.object({
  revision: z.number(),
  seenAt: z.number(),
  /** When the version reached this node. Set only if `seenAt` is its author's much earlier time. */
  arrivedAt: z.number().optional(),
  /** The definition, or null if this version is its removal. */
  value: z.unknown(),
  /** The version's author. Absent unless the node that wrote the version signed it. */
  by: authorSchema.optional(),
  /** The node that wrote the version, if this node saw the write. */
  writer: z.string().optional(),
  /** The definition existed before this version. */
  isUpdate: z.boolean().optional(),
  isByOperator: z.boolean(),
});
const file = z.object({ mesh: z.string(), versions: z.array(version) });
type Version = z.output<typeof version>;

/** The current state of one definition in the store. */
export interface Observed<Value> {
  readonly name: string;
  readonly revision: number;
  /** The definition, or null if the store records its removal. */
  readonly value: Value | null;
  readonly author: Author | undefined;
  readonly subject: string;
}

interface Options<Value> {
  readonly activity: ActivityKind;
  /** The definition's key in the feature's store. */
  keyOf(name: string): string;
  /**
   * Whether the feature removes this definition automatically, so that a removal without an author is attributed to
   * nobody.
   */
  expires?(value: Value): boolean;
  /** Whether `value` is `before` in another stored form. Such a write is no change, if it keeps the author. */
  isRewrite?(before: Value, value: Value): boolean;
  /** Describes a change of the definition, for the timeline. */
  describe(name: string, value: Value | null, before: Value | null): Change;
}

/**
 * Returns the key that records who changed a definition. Names are hashed into 16 keys, so that these records never
 * fill the feature's quota.
 */
const attributionKey = (name: string): string =>
  `trusted/changed-by/${createHash('sha256').update(name).digest('hex').slice(0, 1)}`;
const attributionSubject = (name: string): string => `change of ${name}`;

/**
 * Returns a write that records who changed a definition. Add it to a transaction whose definition cannot carry that: a
 * deletion, or a revert, which restores the earlier author.
 */
export function attribution(
  { authority }: Platform,
  name: string,
  principal: Principal,
): { kind: 'put'; key: string; value: Author } {
  return {
    kind: 'put',
    key: attributionKey(name),
    value: authority.sign(authority.forAdminWork(principal), attributionSubject(name)),
  };
}

export class DefinitionHistory<Value> {
  readonly #platform: Platform;
  readonly #options: Options<Value>;
  readonly #startedAt: Millis;
  /** The newest version on disk, by name. */
  #known:
    | { readonly mesh: string; readonly newest: Map<string, { readonly revision: number; readonly exists: boolean }> }
    | undefined;

  constructor(platform: Platform, options: Options<Value>) {
    this.#platform = platform;
    this.#options = options;
    this.#startedAt = platform.clock.now().mono;
  }

  /**
   * Records a version that this node has not seen yet, and reports it to the timeline and to Sentinel. Returns the
   * replaced value, if the change is recent.
   */
  observe(observed: Observed<Value>): Value | undefined {
    const { name, revision, value } = observed;
    const { authority, activity, clock, members, node, store } = this.#platform;
    if ((this.#newest().get(name)?.revision ?? 0) >= revision) return undefined;
    const { author, subject } = this.#attributed(observed) ?? observed;
    const versions = this.#read(name);
    const key = this.#options.keyOf(name);
    const now = Math.round(clock.now().wall);
    const last = versions.at(-1);
    const change = store.lastChange(key);
    const before = (last?.value ?? null) as Value | null;
    const keepsAuthor = last !== undefined && isDeepStrictEqual(last.by, author && asJson(author));
    if (keepsAuthor && before !== null && value !== null && this.#options.isRewrite?.(before, value) === true) {
      const rewritten = versions.with(-1, { ...last, revision, value });
      this.#file(name).writeJson({ mesh: node.credentials.meshId(), versions: rewritten });
      this.#newest().set(name, { revision, exists: true });
      return undefined;
    }
    const isExpiry =
      value === null && author === undefined && before !== null && this.#options.expires?.(before) === true;
    const writer = change?.revision === revision && change.writer !== '' && !isExpiry ? change.writer : undefined;
    const signed = author !== undefined && authority.isSigned(author, subject) === true ? author : undefined;
    // Any member can write a signed record again, as a revert does.
    const by = (writer ?? signed?.node) === signed?.node ? signed : undefined;
    const isByOperator = by?.key !== undefined && isOperatorsChange(this.#platform, by, subject);
    const isLive = writer !== undefined && clock.now().mono - this.#startedAt > CATCH_UP_MS;
    const seenAt = isExpiry ? 0 : last === undefined ? Math.min(now, signed?.at ?? (isLive ? now : 0)) : now;
    const arrivedAt = writer !== undefined && now - seenAt > RECENT_MS && signed !== undefined ? now : undefined;
    const isUpdate = store.local.get(key)?.created !== revision;
    this.#file(name).writeJson({
      mesh: node.credentials.meshId(),
      versions: thinned([...versions, { revision, seenAt, arrivedAt, value, by, writer, isUpdate, isByOperator }]),
    });
    this.#newest().set(name, { revision, exists: value !== null });
    if (last === undefined) this.#prune();
    if (now - seenAt > RECENT_MS) return undefined;
    const writerName = members.list().find(({ aid }) => aid === writer)?.name ?? 'an unknown node';
    authority.record(by ?? { kind: 'node', name: writerName, node: writer ?? '' }, {
      data: { name },
      ...this.#options.describe(name, value, before),
    });
    const isAutomaticRollback = by?.kind === 'agent' && before !== null && value !== null;
    if (isAutomaticRollback) return before;
    if (by !== undefined && now - by.at < RECENT_MS)
      activity.record(by.node, this.#options.activity, { operator: isByOperator ? by.name : undefined });
    else if (signed === undefined && writer !== undefined) activity.record(writer, this.#options.activity);
    return before ?? undefined;
  }

  /** Records the removal of definitions whose key was deleted without a removal record. Call it after `observe`. */
  observeDeletions(): void {
    const { store } = this.#platform;
    const { revision: applied } = store.local.list('', { limit: 0 });
    for (const [name, { revision, exists }] of this.#newest()) {
      const key = this.#options.keyOf(name);
      // After a restart, the local copy may not have reached the definition yet.
      if (exists && applied > revision && store.local.get(key) === undefined)
        this.observe({
          name,
          revision: store.lastChange(key)?.revision ?? applied,
          value: null,
          author: undefined,
          subject: '',
        });
    }
  }

  /** Returns the recorded versions of a definition, oldest first. A null value is a removal. */
  versions(
    name: string,
  ): readonly { readonly seenAt: Millis; readonly value: Value | null; readonly by?: Author | undefined }[] {
    return this.#read(name).map(({ seenAt, value, by }) => ({ seenAt, value: value as Value | null, by }));
  }

  /** The newest version for which `isWanted` holds. */
  find(name: string, isWanted: (value: Value) => boolean): Value | undefined {
    return this.versions(name).findLast(({ value }) => value !== null && isWanted(value))?.value ?? undefined;
  }

  /**
   * Returns the value that each definition had before the node's changes (null if it did not exist), and the
   * definitions that cannot be reverted.
   */
  planRevert(
    { node, since }: Span,
    currentOf: (name: string) => Value | null,
  ): { wanted: Map<string, Value | null>; skips: RevertReport['skips'] } {
    const wanted = new Map<string, Value | null>();
    const skips: RevertReport['skips'] = [];
    const isSuspect = (each: Version): boolean => nodeOf(each) === node && !each.isByOperator && each.seenAt >= since;
    for (const name of this.#names()) {
      const versions = this.#read(name);
      const last = versions.at(-1);
      const kept = versions.findLast((_each, index) => !isSuspect(causeOf(versions, index)));
      if (last === undefined) continue;
      if (
        !isDeepStrictEqual(last.value, asJson(currentOf(name))) ||
        (nodeOf(last) === undefined && last.seenAt >= since)
      )
        skips.push({ name, reason: 'the node that changed it is unknown' });
      else if (kept === last && last.by?.kind === 'agent' && isSuspect(last))
        skips.push({ name, reason: 'the node states that this was an automatic change, such as a rollback' });
      else if (kept === last && last.value !== null && isSuspect({ ...last, seenAt: last.arrivedAt ?? last.seenAt }))
        skips.push({
          name,
          reason:
            "it reached this node in that time, but is dated earlier; if the other node's clock is wrong, use a longer --since",
        });
      else if (kept === last) {
        const isReverted =
          versions.slice(0, -1).some((each) => !isSuspect(each) && isDeepStrictEqual(each.value, last.value)) ||
          last.value === null;
        if (!isReverted && versions.some(isSuspect))
          skips.push({ name, reason: `${last.by?.name ?? 'another node'} changed it afterwards` });
      } else if (kept === undefined && versions[0]?.isUpdate === true)
        skips.push({ name, reason: 'this node did not see the version before' });
      else if (!isDeepStrictEqual(kept?.value ?? null, last.value))
        wanted.set(name, (kept?.value ?? null) as Value | null);
    }
    return { wanted, skips };
  }

  /** Implements `FEATURE.revert-node`. `write` gets null for a definition that did not exist before. */
  async revert(
    { dryRun, what, ...span }: Span & { readonly dryRun: boolean; readonly what: string },
    currentOf: (name: string) => Value | null,
    write: (name: string, value: Value | null) => Promise<void>,
  ): Promise<RevertReport> {
    const { wanted, skips } = this.planRevert(span, currentOf);
    if (!dryRun) for (const [name, value] of wanted) await write(name, value);
    const changes = Array.from(wanted, ([name, value]) => ({
      name,
      action: value === null ? 'remove' : 'restore the earlier version',
    }));
    return revertReport(what, changes, skips);
  }

  #attributed({ name, revision }: Observed<Value>): { readonly author: Author; readonly subject: string } | undefined {
    const entry = this.#platform.store.local.get(attributionKey(name));
    const author = entry?.revision === revision ? authorSchema.safeParse(entry.value).data : undefined;
    return author && { author, subject: attributionSubject(name) };
  }

  #newest(): Map<string, { readonly revision: number; readonly exists: boolean }> {
    const mesh = this.#platform.node.credentials.meshId();
    if (this.#known?.mesh !== mesh) {
      const lasts = this.#names().flatMap((name) =>
        this.#read(name)
          .slice(-1)
          .map(({ revision, value }) => [name, { revision, exists: value !== null }] as const),
      );
      this.#known = { mesh, newest: new Map(lasts) };
    }
    return this.#known.newest;
  }

  #names(): readonly string[] {
    const folder = join(this.#platform.directory, FOLDER);
    return (existsSync(folder) ? readdirSync(folder) : [])
      .flatMap((entry) => /^(.+)\.json$/.exec(entry)?.[1] ?? [])
      .map(decodeURIComponent);
  }

  #file(name: string): ReturnType<Platform['state']['file']> {
    return this.#platform.state.file({ name: `${FOLDER}/${encodeURIComponent(name)}.json` });
  }

  #read(name: string): readonly Version[] {
    const { value } = this.#file(name).readJson((json) => file.parse(json));
    return value?.mesh === this.#platform.node.credentials.meshId() ? value.versions : [];
  }

  /** Forgets removed definitions: first those that a single node created and removed, then the oldest. */
  #prune(): void {
    const names = this.#names();
    if (names.length <= NAMES_MAX) return;
    const removed = names.flatMap((name) => {
      const versions = this.#read(name);
      const last = versions.at(-1);
      return (last?.value ?? null) === null
        ? [{ name, at: last?.seenAt ?? 0, authors: new Set(versions.map(nodeOf)).size }]
        : [];
    });
    removed.sort((a, b) => Number(a.authors > 1) - Number(b.authors > 1) || a.at - b.at);
    for (const { name } of removed.slice(0, names.length - NAMES_MAX)) this.#file(name).remove();
  }
}

function nodeOf({ writer, by }: Version): string | undefined {
  return writer ?? by?.node;
}

/**
 * Returns the version that caused the version at `index`. An automatic rollback by the agent is attributed to the
 * change before it.
 */
function causeOf(versions: readonly Version[], index: number): Version {
  const untilThen = versions.slice(0, index + 1);
  return untilThen.findLast(({ by }) => by?.kind !== 'agent') ?? (versions[index] as Version);
}

/**
 * Drops one version if there are too many. It prefers the middle of one writer's series, so that a flood of changes
 * cannot displace the version that they replaced.
 */
function thinned(versions: readonly Version[]): readonly Version[] {
  if (versions.length <= VERSIONS_MAX) return versions;
  const writers = versions
    .map((_each, index) => causeOf(versions, index))
    .map((each) => (each.isByOperator ? each.by?.key : nodeOf(each)));
  const middle = writers.findIndex(
    (writer, index) =>
      index > 0 && index < writers.length - 1 && writer === writers[index - 1] && writer === writers[index + 1],
  );
  return versions.toSpliced(Math.max(0, middle), 1);
}

function asJson(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value));
}

/**
 * Whether a change was verifiably made by an operator. The signature of an operation that has ended does not count, or
 * a node could use it to escape `sentinel undo`.
 */
export function isOperatorsChange({ authority, node }: Platform, by: Author, subject: string): boolean {
  const { isVerified, isDelegated } = authority.rightsOf(by, subject);
  if (isDelegated !== true || by.delegation === undefined) return isVerified;
  return node.store.local.get(`operations/trusted/intents/${by.delegation.id}`)?.created === by.delegation.created;
}
