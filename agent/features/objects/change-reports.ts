/** Tells Sentinel what other nodes delete and overwrite here, and puts purges in the timeline. */
import type { Platform } from '#agent/platform/feature.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { Change } from './engine/record-log.ts';
import type { Unlocked } from './engine/storage-node.ts';
import { writerOf } from './engine/version.ts';
import { counted } from './wording.ts';

/** One author's purges within this time make one event. */
const BATCH_MS = 1_000;

interface Batch {
  readonly first: Change;
  /** What all names begin with. */
  prefix: string;
  isOneName: boolean;
  versions: number;
  bytes: number;
}

export class ChangeReports {
  readonly #platform: Platform;
  readonly #batches = new Map<string, Batch>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  add(node: Unlocked, change: Change): void {
    if (change.source.kind === 'push') this.#count(change);
    if (change.kind === 'purged' && change.source.kind !== 'journal' && isReporter(node, change)) this.#collect(change);
  }

  flush(): void {
    for (const key of this.#batches.keys()) this.#record(key);
  }

  #count({ kind, target, source, author, via }: Change): void {
    if (!target.isCurrent) return;
    const sender = this.#platform.members.list().find(({ aid }) => aid === source.from);
    // An operator's laptop writes through any member, which does not make the objects that member's own.
    const isOperators = target.statedOperator !== undefined && target.via !== 's3' && author !== target.author;
    const isOthers = isOperators || (target.writer !== writerOf(source.from) && target.writerName !== sender?.name);
    // Only the sender knows whether a request came through S3. restic and rclone delete in bulk, but mostly what came through S3 too.
    const hasExcuse = via === 's3' && kind !== 'overwritten';
    const details = { operator: source.operator, harmsOthers: isOthers && !(hasExcuse && target.via === 's3'), hasExcuse };
    this.#platform.activity.record(source.from, kind === 'overwritten' ? 'overwrites' : 'deletions', details);
  }

  #collect(change: Change): void {
    const { name, size } = change.target;
    const key = [change.origin, change.author, change.source.operator].join();
    let batch = this.#batches.get(key);
    if (batch === undefined) {
      this.#batches.set(key, (batch = { first: change, prefix: name, isOneName: true, versions: 0, bytes: 0 }));
      setTimeout(() => this.#record(key), BATCH_MS).unref();
    }
    batch.isOneName &&= name === batch.prefix;
    while (!name.startsWith(batch.prefix)) batch.prefix = batch.prefix.slice(0, -1);
    batch.versions += 1;
    batch.bytes += size;
  }

  #record(key: string): void {
    const batch = this.#batches.get(key);
    if (batch === undefined) return;
    this.#batches.delete(key);
    const { first, prefix, isOneName, versions, bytes } = batch;
    const { members, authority } = this.#platform;
    const origin = members.list().find(({ aid }) => writerOf(aid) === first.origin);
    const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
    const where = isOneName ? ` of "${prefix}"` : folder === '' ? '' : ` in "${folder}"`;
    const { operator } = first.source;
    const by = {
      kind: operator === undefined ? 'node' : 'operator',
      name: operator ?? origin?.name ?? first.origin,
      node: origin?.aid ?? first.origin,
    } as const;
    const text = `${counted(versions, 'stored version')}${where} (${formatBytes(bytes)}) ${versions === 1 ? 'was' : 'were'} purged`;
    // An author without a verified signature is only what the origin claims.
    const via = first.via === 's3' ? 'S3' : first.author === by.name ? undefined : first.author && `as ${first.author}`;
    authority.record({ ...by, via }, { code: 'OBJECT_PURGED', text, severity: 'warning', data: { versions, bytes } });
  }
}

/** The origin reports its purge, and so does one other node, in case the origin hides it. */
function isReporter({ env, cluster }: Unlocked, { source, origin }: Change): boolean {
  const witnesses = cluster.reachable().filter(({ id, report }) => report.hasKey && report.index !== undefined && writerOf(id) !== origin);
  return source.kind === 'own' || witnesses.every(({ id }) => id >= env.self);
}
