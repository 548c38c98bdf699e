/**
 * Tracks the configuration in effect: the last in the log, committed or not (Ongaro §4.1). Truncation therefore reverts it. See
 * docs/internals/protocols/consensus.md, "Configuration changes".
 */
import { assert } from '#core/errors/assert.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { type Configuration, decodeConfiguration } from '../config/configuration.ts';
import type { LogEntry, SealedEntry } from '../log.ts';
import { DIGEST_ENTRY } from '../snapshot/named-state.ts';

/** The entry kinds that Raft handles itself. */
export const ENTRY_KINDS = {
  noop: 'raft-noop',
  config: 'raft-config',
  digest: DIGEST_ENTRY,
  repair: 'raft-repair',
} as const;

/** The configuration that an entry sets, if any. A repair makes its signer the sole voter (C-54). */
export function configurationIn({ kind, body, voter }: LogEntry): Configuration | undefined {
  if (kind === ENTRY_KINDS.repair) return { voters: [aidText(voter)], learners: [], quorum: null };
  return kind === ENTRY_KINDS.config ? decodeConfiguration(body) : undefined;
}

interface Step {
  readonly index: number;
  readonly config: Configuration;
}

/**
 * The Raft configurations in the log, each with the index from which it applies. Never empty: the first is that of the
 * snapshot, or of the founders.
 */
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

  /** The configuration before the newest, or the newest if there is only one. */
  get previous(): Step {
    return this.#steps.at(-2) ?? this.newest;
  }

  /** The configuration in effect at `index`. */
  at(index: number): Configuration {
    return (this.#steps.findLast((step) => step.index <= index) ?? this.newest).config;
  }

  /** Like {@link at}, but undefined for an index before the first known configuration. */
  known(index: number): Configuration | undefined {
    return this.#steps.findLast((step) => step.index <= index)?.config;
  }

  /** The history that results if these entries overwrite the log from their first index. */
  behind(entries: readonly SealedEntry[]): ConfigHistory {
    const [first] = entries;
    if (first === undefined) return this;
    const next = new ConfigHistory(this.newest);
    next.#steps = [...this.#steps];
    next.truncate(first.entry.index);
    for (const sealed of entries) next.appended(sealed);
    return next;
  }

  /** Records an appended entry. One that does not decode is ignored. */
  appended({ entry }: SealedEntry): void {
    const config = configurationIn(entry);
    if (config !== undefined) this.#steps.push({ index: entry.index, config });
  }

  /** Drops the configurations from index `from` on. */
  truncate(from: number): void {
    this.#steps = this.#steps.filter((step, at) => at === 0 || step.index < from);
  }

  /** Resets the history to a snapshot's configuration. */
  restart(index: number, config: Configuration): void {
    this.#steps = [{ index, config }];
  }

  /** Drops the configurations superseded at or before `through`. */
  compact(through: number): void {
    const first = this.#steps.findLastIndex((step) => step.index <= through);
    if (first > 0) this.#steps = this.#steps.slice(first);
  }
}
