/**
 * What any machine has held for committed is never lost: nobody commits another entry in its place, and in the end somebody has it.
 * Entries name the one before, so only the place where two histories part is judged. Excused is what docs/reference/known-limits.md names, and only where
 * it was done to a voter of that place:
 * - it was copied, or its memory was;
 * - its card was put back to when it voted alone;
 * - its card was put back to before the entry, and no voter that knew the entry for committed could be reached throughout the half minute
 *   after its start (C-52).
 *
 * And histories may part at the very entry with which the owner gave voters up for lost (C-53): `voters repair` says so before it acts.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { type Millis, NEVER, SECOND } from '#core/time/time.ts';
import type { SealedEntry } from '#mesh/consensus/log.ts';
import type { Machine } from '../machine.ts';
import type { MakeChecker } from './checker.ts';

const WARY_MS: Millis = 30 * SECOND;

interface Decision {
  readonly sealed: SealedEntry;
  readonly by: string;
  /** Before it and after it. */
  readonly voters: readonly string[];
}

/** A card that was put back. */
interface Relapse {
  readonly machine: Machine;
  readonly at: Millis;
  /** The entries that it may have confirmed and forgotten. */
  readonly from: number;
  readonly through: number;
  /** So far another voter could have told it, at every moment since. */
  told: number;
}

/** What a machine had after its last step. */
interface Seen {
  disk: Machine['disk'];
  commit: number;
  /** The most ever. */
  stored: number;
  voters: readonly string[];
}

export const committedIsKept: MakeChecker = ({ world }) => {
  /** By the digest of the entry before. */
  const decisions = new Map<string, Decision>();
  const seen = new Map<Machine, Seen>();
  const relapses: Relapse[] = [];
  let newest: Decision | null = null;
  let hasParted = false;

  const isExcused = (index: number, voters: readonly string[]): boolean =>
    world.lineages.some(({ text, cloned, forked }) => (cloned || forked) && voters.includes(text)) ||
    relapses.some(
      ({ machine, from, through, told }) =>
        voters.includes(machine.lineage.text) && from <= index && index <= through && told < index,
    );

  const toldTo = (machine: Machine): number => {
    const voters = machine.run?.swarm.decided?.config.voters ?? [];
    const isNear = (other: Machine): boolean =>
      other !== machine && world.network.isOpen(machine, other) && world.network.isOpen(other, machine);
    return Math.max(
      0,
      ...world.machines.filter((other) => voters.includes(other.lineage.text) && isNear(other)).map(committedAt),
    );
  };

  const take = (decision: Decision): string | undefined => {
    const { entry, digest } = decision.sealed;
    const key = hex(entry.previous);
    const first = decisions.get(key) ?? decision;
    decisions.set(key, first);
    if (entry.index > (newest?.sealed.entry.index ?? 0)) newest = decision;
    if (bytesEqual(first.sealed.digest, digest)) return undefined;
    hasParted = true;
    if ([first, decision].some(({ sealed }) => sealed.entry.kind === 'raft-repair')) return undefined;
    return isExcused(entry.index, [...first.voters, ...decision.voters])
      ? undefined
      : `${wordsOf(first)}, and ${wordsOf(decision)}`;
  };

  return {
    name: 'committed-is-kept',
    onRun(machine) {
      const before = seen.get(machine);
      const log = machine.run?.swarm.decided;
      const commit = log?.commitIndex ?? 0;
      const voters = log?.config.voters ?? [];
      if (before !== undefined && before.disk !== machine.disk) {
        const isAlone = voters.length === 1 && voters[0] === machine.lineage.text;
        relapses.push({ machine, at: world.now, from: commit + 1, through: before.stored, told: isAlone ? 0 : NEVER });
      }
      seen.set(machine, { disk: machine.disk, commit, stored: before?.stored ?? 0, voters });
      return undefined;
    },
    onStep(machine) {
      for (const relapse of relapses)
        if (relapse.told > 0 && world.now < relapse.at + WARY_MS)
          relapse.told = Math.min(relapse.told, toldTo(relapse.machine));
      const own = seen.get(machine);
      const log = machine.run?.swarm.decided;
      if (own === undefined || log == null) return undefined;
      own.stored = Math.max(own.stored, log.storedIndex);
      if (log.commitIndex === own.commit) return undefined;
      const voters = [...own.voters, ...log.config.voters];
      let found: string | undefined;
      // A genesis has nothing before it.
      for (let index = Math.max(2, own.commit + 1); index <= log.commitIndex; index += 1) {
        const sealed = log.entryAt(index);
        if (sealed !== undefined) found ??= take({ sealed, by: machine.name, voters });
      }
      own.commit = log.commitIndex;
      own.voters = log.config.voters;
      return found;
    },
    pending() {
      if (newest === null || hasParted) return undefined;
      const { index } = newest.sealed.entry;
      const isKept = world.machines.some(({ run }) => (run?.swarm.decided?.storedIndex ?? 0) >= index);
      return isKept || isExcused(index, newest.voters) ? undefined : `${wordsOf(newest)}, and nobody has it any more`;
    },
  };
};

function committedAt({ run }: Machine): number {
  return run?.swarm.decided?.commitIndex ?? 0;
}

function wordsOf({ by, sealed: { entry } }: Decision): string {
  return `${by} has committed ${entry.kind} of term ${entry.term} as entry ${entry.index}`;
}
