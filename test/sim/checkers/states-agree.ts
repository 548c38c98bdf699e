/**
 * Whoever has the same log has made the same of it, across snapshots and restarts: nobody finds another state than most have,
 * and nobody turns down a snapshot of somebody honest. Histories that cannot be compared come only of a machine that was copied or put back.
 */
import type { Machine } from '../machine.ts';
import type { MakeChecker } from './checker.ts';

const CODES: ReadonlySet<string> = new Set(['LEDGER_DIVERGED', 'SNAPSHOT_REFUSED']);

export const statesAgree: MakeChecker = ({ world }) => {
  const looked = new Map<Machine, number>();
  return {
    name: 'states-agree',
    onView(machine, view) {
      const forked = view.mesh?.repairs.find(({ kind }) => kind === 'forked');
      if (
        forked !== undefined &&
        !world.lineages.some((lineage) => lineage.cloned || lineage.restored || lineage.forked)
      )
        return `${machine.name}: ${forked.text}`;
      const fresh = machine.events.slice(looked.get(machine) ?? 0);
      looked.set(machine, machine.events.length);
      const told = fresh.find(({ code }) => CODES.has(code));
      return told === undefined ? undefined : `${machine.name}: ${told.text}`;
    },
  };
};
