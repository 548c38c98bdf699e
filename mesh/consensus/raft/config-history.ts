/**
 * Which configuration holds: the newest in the log, committed or not (Ongaro §4.1), so it goes back when entries are
 * taken back. Why not the newest applied one: docs/internals/protocols/consensus.md, "Configuration changes".
 */
import { assert } from '#core/errors/assert.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { type Configuration, decodeConfiguration } from '../config/configuration.ts';
import type { LogEntry, SealedEntry } from '../log.ts';
import { DIGEST_ENTRY } from '../snapshot/named-state.ts';

/** Kinds of entries that are the log's own business. */
export const ENTRY_KINDS = { noop: 'raft-noop', config: 'raft-config', digest: DIGEST_ENTRY, repair: 'raft-repair' } as const;

/** Who votes from an entry on; undefined where it says nothing of that. After a repair, whoever signed it (C-54). */
export function configurationIn({ kind, body, voter }: LogEntry): Configuration | undefined {
  if (kind === ENTRY_KINDS.repair) return { voters: [aidText(voter)], learners: [], quorum: null };
  return kind === ENTRY_KINDS.config ? decodeConfiguration(body) : undefined;
}

interface Step {
  readonly index: number;
  readonly config: Configuration;
}

/** Never empty: the first step is that of the base. */
export class ConfigHistory {
  #steps: Step[];

  constructor(base: Step) {
    this.#steps = [base];
  }

  get newest(): Step {
    const step = this.#steps.at(-1);
    assert(step !== undefined, 'a configuration history is never empty');
    return step;
  }

  /** The one before the newest; the same where there is none. */
  get previous(): Step {
    return this.#steps.at(-2) ?? this.newest;
  }

  /** The one that held at an index. */
  at(index: number): Configuration {
    return (this.#steps.findLast((step) => step.index <= index) ?? this.newest).config;
  }

  /** The same; undefined for an index from before the first step. */
  known(index: number): Configuration | undefined {
    return this.#steps.findLast((step) => step.index <= index)?.config;
  }

  /** As it would be with these entries in the place of whatever follows what is before them. */
  behind(entries: readonly SealedEntry[]): ConfigHistory {
    const [first] = entries;
    if (first === undefined) return this;
    const next = new ConfigHistory(this.newest);
    next.#steps = [...this.#steps];
    next.truncate(first.entry.index);
    for (const sealed of entries) next.appended(sealed);
    return next;
  }

  /** An entry was appended. One that does not decode changes nothing, here as everywhere. */
  appended({ entry }: SealedEntry): void {
    const config = configurationIn(entry);
    if (config !== undefined) this.#steps.push({ index: entry.index, config });
  }

  /** Entries from here on are gone. */
  truncate(from: number): void {
    this.#steps = this.#steps.filter((step, at) => at === 0 || step.index < from);
  }

  /** Begin anew behind a snapshot. */
  restart(index: number, config: Configuration): void {
    this.#steps = [{ index, config }];
  }

  /** What was before this index is in a snapshot. */
  compact(through: number): void {
    const first = this.#steps.findLastIndex((step) => step.index <= through);
    if (first > 0) this.#steps = this.#steps.slice(first);
  }
}
