/**
 * The earlier versions of a feature's replicated definitions, as this node saw them. They are in its private folder, so the node that
 * changes a definition cannot also erase its history.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { MINUTE, type Millis } from '#core/time/time.ts';
import type { ActivityKind } from './activity.ts';
import { type Author, authorSchema } from './author.ts';
import type { Platform } from './feature.ts';
import { REVERT_LISTED_MAX, type RevertReport } from './revert.ts';

const FOLDER = 'history';
/** For each name. */
const VERSIONS_MAX = 10;
const NAMES_MAX = 300;
/** A change that is older when this node first sees it is not news. */
const RECENT_MS = 5 * MINUTE;

const version = z.object({
  revision: z.number(),
  seenAt: z.number(),
  /** Null for a removal. */
  value: z.unknown(),
  /** Absent unless its signature was valid. */
  by: authorSchema.optional(),
  isByOperator: z.boolean(),
});
const file = z.object({ mesh: z.string(), versions: z.array(version) });
type Version = z.output<typeof version>;

/** The current state of one definition in the store. */
export interface Observed<Value> {
  readonly name: string;
  readonly revision: number;
  /** Null for a record of its removal. */
  readonly value: Value | null;
  readonly author: Author | undefined;
  readonly subject: string;
}

interface Options<Value> {
  readonly activity: ActivityKind;
  /** The timeline's code and text for a change. */
  describe(name: string, value: Value | null, before: Value | null): { readonly code: string; readonly text: string };
}

export class DefinitionHistory<Value> {
  readonly #platform: Platform;
  readonly #options: Options<Value>;
  /** The newest revision on disk, by mesh and name. */
  readonly #known = new Map<string, number>();

  constructor(platform: Platform, options: Options<Value>) {
    this.#platform = platform;
    this.#options = options;
  }

  /** Keeps a version that is new here, and reports it to the timeline and to Sentinel. Returns what it replaced. */
  observe({ name, revision, value, author, subject }: Observed<Value>): Value | undefined {
    const { authority, activity, clock, node } = this.#platform;
    const mesh = node.credentials.meshId();
    if ((this.#known.get(`${mesh} ${name}`) ?? 0) >= revision) return undefined;
    const versions = this.#read(name);
    const last = versions.at(-1);
    this.#known.set(`${mesh} ${name}`, last?.revision ?? 0);
    if ((last?.revision ?? 0) >= revision) return undefined;
    const now = Math.round(clock.now().wall);
    const by = author !== undefined && authority.isSigned(author, subject) === true ? author : undefined;
    const isByOperator = by?.key !== undefined && authority.rightsOf(by, subject).isVerified;
    const seenAt = last === undefined ? Math.min(now, by?.at ?? 0) : now;
    this.#file(name).writeJson({ mesh, versions: thinned([...versions, { revision, seenAt, value, by, isByOperator }]) });
    this.#known.set(`${mesh} ${name}`, revision);
    if (last === undefined) this.#prune();
    const before = (last?.value ?? null) as Value | null;
    if (now - seenAt > RECENT_MS) return undefined;
    const change = this.#options.describe(name, value, before);
    authority.record(by ?? { kind: 'node', name: 'an unknown node', node: '' }, { ...change, data: { name } });
    if (by !== undefined && now - by.at < RECENT_MS) activity.record(by.node, this.#options.activity, { operator: isByOperator ? by.name : undefined });
    return before ?? undefined;
  }

  /** The newest version for which `isWanted` holds. */
  find(name: string, isWanted: (value: Value) => boolean): Value | undefined {
    return this.#read(name).findLast(({ value }) => value !== null && isWanted(value as Value))?.value as Value | undefined;
  }

  /** Implements `FEATURE.revert-node`. `write` gets null for a definition that did not exist before. */
  async revert(
    { node, since, dryRun, what }: { readonly node: string; readonly since: Millis; readonly dryRun: boolean; readonly what: string },
    currentOf: (name: string) => Value | null,
    write: (name: string, value: Value | null) => Promise<void>,
  ): Promise<RevertReport> {
    const changes: RevertReport['changes'] = [];
    const skips: RevertReport['skips'] = [];
    const isSuspect = ({ by, isByOperator, seenAt }: Version): boolean => by?.node === node && !isByOperator && seenAt >= since;
    for (const name of this.#names()) {
      const versions = this.#read(name);
      const [last, current] = [versions.at(-1), currentOf(name)];
      if (last === undefined) continue;
      if (!isDeepStrictEqual(last.value, asJson(current)) || (last.by === undefined && last.seenAt >= since)) {
        skips.push({ name, reason: 'the node that changed it is unknown' });
        continue;
      }
      const kept = versions.findLast((each) => !isSuspect(each));
      if (kept === last) {
        const isReverted = versions.slice(0, -1).some((each) => isDeepStrictEqual(each.value, last.value)) || last.value === null;
        if (!isReverted && versions.some(isSuspect)) skips.push({ name, reason: `${last.by?.name ?? 'another node'} changed it afterwards` });
        continue;
      }
      const wanted = (kept?.value ?? null) as Value | null;
      if (isDeepStrictEqual(wanted, last.value)) continue;
      if (!dryRun) await write(name, wanted);
      changes.push({ name, action: wanted === null ? 'remove' : 'restore the earlier version' });
    }
    return { what, reverted: changes.length, skipped: skips.length, changes: changes.slice(0, REVERT_LISTED_MAX), skips: skips.slice(0, REVERT_LISTED_MAX) };
  }

  #names(): readonly string[] {
    const folder = join(this.#platform.directory, FOLDER);
    return (existsSync(folder) ? readdirSync(folder) : []).flatMap((entry) => /^(.+)\.json$/.exec(entry)?.[1] ?? []).map(decodeURIComponent);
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
      return (last?.value ?? null) === null ? [{ name, at: last?.seenAt ?? 0, authors: new Set(versions.map(({ by }) => by?.node)).size }] : [];
    });
    removed.sort((a, b) => Number(a.authors > 1) - Number(b.authors > 1) || a.at - b.at);
    for (const { name } of removed.slice(0, names.length - NAMES_MAX)) this.#file(name).remove();
  }
}

/** Drops from the middle of one node's series first, so that a flood of changes cannot displace what they replaced. */
function thinned(versions: readonly Version[]): readonly Version[] {
  if (versions.length <= VERSIONS_MAX) return versions;
  const writers = versions.map(({ by, isByOperator }) => (isByOperator ? by?.key : by?.node));
  const middle = writers.findIndex(
    (writer, index) => index > 0 && index < writers.length - 1 && writer === writers[index - 1] && writer === writers[index + 1],
  );
  return versions.toSpliced(Math.max(0, middle), 1);
}

function asJson(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value));
}
