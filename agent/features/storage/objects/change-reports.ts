/** Tells Sentinel what other nodes delete and overwrite here, and puts purges and restores in the timeline. */
import { counted } from '#agent/platform/contract/answers.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { Change } from './engine/record-log.ts';
import type { Unlocked } from './engine/storage-node.ts';
import { writerOf } from './public/version.ts';

/** The time within which one author's purges, or restores, are combined into one event. */
const BATCH_MS = 1_000;

interface Named {
  readonly name: string;
  readonly size: number;
}

interface Batch {
  /**
   * Records the batch as an event. `what` is a sentence opening such as `2 stored versions in "photos/" (1 MiB) were`.
   */
  readonly report: (batch: Batch, what: string) => void;
  /** The common prefix of all names in the batch. */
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
    if (change.kind === 'purged' && change.source.kind !== 'journal' && isReporter(node, change))
      this.#collect([change.origin, change.author, change.source.operator].join(), change.target, (batch, what) =>
        this.#recordPurges(change, batch, what),
      );
  }

  addRestore(by: Principal, object: Named): void {
    this.#collect(['restore', by.kind, by.name, by.via].join(), object, ({ versions, bytes }, what) =>
      this.#platform.authority.record(by, {
        code: 'OBJECT_RESTORED',
        text: `${what} restored`,
        data: { versions, bytes },
      }),
    );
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
    const details = {
      operator: source.operator,
      harmsOthers: isOthers && !(hasExcuse && target.via === 's3'),
      hasExcuse,
    };
    this.#platform.activity.record(source.from, kind === 'overwritten' ? 'overwrites' : 'deletions', details);
  }

  #recordPurges({ source, origin: writer, via: path, author }: Change, { versions, bytes }: Batch, what: string): void {
    const { members, authority } = this.#platform;
    const origin = members.list().find(({ aid }) => writerOf(aid) === writer);
    const { operator } = source;
    const by = {
      kind: operator === undefined ? 'node' : 'operator',
      name: operator ?? origin?.name ?? writer,
      node: origin?.aid ?? writer,
    } as const;
    // An author without a verified signature is only what the origin claims.
    const via = path === 's3' ? 'S3' : author === by.name ? undefined : author && `as ${author}`;
    authority.record(
      { ...by, via },
      { code: 'OBJECT_PURGED', text: `${what} purged`, severity: 'warning', data: { versions, bytes } },
    );
  }

  #collect(key: string, { name, size }: Named, report: Batch['report']): void {
    let batch = this.#batches.get(key);
    if (batch === undefined) {
      batch = { report, prefix: name, isOneName: true, versions: 0, bytes: 0 };
      this.#batches.set(key, batch);
      systemClock.after(BATCH_MS, () => this.#record(key)).unref();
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
    const { prefix, isOneName, versions, bytes } = batch;
    const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
    const where = isOneName ? ` of "${prefix}"` : folder === '' ? '' : ` in "${folder}"`;
    batch.report(
      batch,
      `${counted(versions, 'stored version')}${where} (${formatBytes(bytes)}) ${versions === 1 ? 'was' : 'were'}`,
    );
  }
}

/**
 * Whether this node should report a purge. The node that made it does, and so does one other node, in case the first
 * hides it.
 */
function isReporter({ env, cluster }: Unlocked, { source, origin }: Change): boolean {
  const witnesses = cluster.reachable().filter(({ id, report }) => report.hasKey && writerOf(id) !== origin);
  return source.kind === 'own' || witnesses.every(({ id }) => id >= env.self);
}
