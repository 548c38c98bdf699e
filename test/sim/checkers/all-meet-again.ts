/**
 * Once all is whole, machines that nobody has copied find each other again, all of them, and agree about the log. One
 * whose disk or memory was put back is among them: it was told what it had forgotten, and went on. Not so where a memory
 * had said two things in one place by then, or is older than the newest start: it cannot tell that from a copy of it, and
 * waits for its owner; and not where the disk that was put back holds a key that has been replaced since. (Liveness; the bound is the runner's.)
 */
import { type Configuration, decodeConfiguration, quorumOf } from '#mesh/consensus/config/configuration.ts';
import { unpackEntry } from '#mesh/consensus/entry-codec.ts';
import { snapshotIn } from '#mesh/consensus/node/stored-log.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';
import type { Machine } from '../machine.ts';
import { commitOf, hasOldKey, ledgerEnd, type MakeChecker } from './checker.ts';

export const allMeetAgain: MakeChecker = ({ world, truth }) => ({
  name: 'all-meet-again',
  pending() {
    const single = world.machines.filter((machine) => {
      const { lineage, run } = machine;
      const waits = lineage.forked && run?.view.state === 'contested';
      return (
        lineage.machines.length === 1 &&
        !lineage.lying &&
        !truth.equivocated(lineage.text) &&
        !waits &&
        !hasOldKey(machine)
      );
    });
    const ends = new Set<string>();
    let told = false;
    for (const machine of single) {
      const view = machine.run?.view;
      if (view === undefined || view.state !== 'member') return `${machine.name} is ${view?.state ?? 'off'}`;
      ends.add(ledgerEnd(machine));
      told ||= view.mesh?.parting != null || view.mesh?.repairs.some(({ kind }) => kind === 'forked') === true;
      for (const other of single) {
        const node = view.nodes.find(({ aid }) => aid === other.lineage.text);
        if (node?.liveness === 'up' && node.rotation !== other.identity.established.rotations)
          return `${machine.name} knows rotation ${String(node.rotation)} of ${other.name}, which has made ${other.identity.established.rotations}`;
        if (node?.liveness !== 'up') return `${machine.name} sees ${other.name} as ${node?.liveness ?? 'unknown'}`;
      }
    }
    // Which of two histories counts is the owner's to say, who has to be told (all-is-settled.ts).
    return ends.size > 1 && !told && !isSpeechless(single) ? `the logs end at ${[...ends].join(', ')}` : undefined;
  },
});

/**
 * Of several voters so many are on two machines that the others are no quorum: nobody can be told what is committed before the owner has
 * settled that. The newest word on a server's disk counts, committed or not (C-47).
 */
function isSpeechless(single: readonly Machine[]): boolean {
  const longest = single.toSorted((a, b) => commitOf(b) - commitOf(a) || storedOf(b) - storedOf(a))[0];
  const config = longest === undefined ? undefined : newestConfiguration(longest);
  if (config === undefined || config.voters.length === 1) return false;
  return (
    config.voters.filter((voter) => single.some(({ lineage }) => lineage.text === voter)).length < quorumOf(config)
  );
}

function storedOf({ crypto, disk }: Machine): number {
  return Math.max(0, ...disk.ledger.map((record) => unpackEntry(crypto, record)?.entry.index ?? 0));
}

/** Who votes by the newest word on a disk. */
export function newestConfiguration(machine: Machine): Configuration | undefined {
  for (const record of machine.disk.ledger.toReversed()) {
    const entry = unpackEntry(machine.crypto, record)?.entry;
    if (entry?.kind === ENTRY_KINDS.config) return decodeConfiguration(entry.body);
  }
  return snapshotIn(machine.disk.ledger)?.config;
}
