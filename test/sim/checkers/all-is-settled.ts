/**
 * Once the owner has given the commands that the machines name: every machine is a member of the one mesh, each with an
 * identity of its own, all linked with all, nobody in doubt, and everybody has the same history of the mesh, byte by byte.
 */
import { ledgerEnd } from './checker.ts';
import type { Machine } from '../machine.ts';
import type { World } from '../world.ts';

/** What is still missing. Where nobody can decide any more, only the history has to be the same everywhere. */
export function unsettled(world: World, voter: Machine | undefined): string | undefined {
  const ours = world.machines.filter(({ lineage }) => !lineage.lying);
  const machines = voter === undefined ? ours.filter(({ run }) => run?.view.state === 'member') : ours;
  const ledgers = new Map<string, string>();
  for (const machine of machines) {
    const view = machine.run?.view;
    if (view === undefined || view.state !== 'member')
      return `${machine.name} is ${view?.state ?? 'off'} (${view?.stateReason ?? ''})`;
    if (view.mesh?.parting != null) return `${machine.name} knows two histories of the mesh`;
    for (const other of voter === undefined ? [] : machines) {
      const node = view.nodes.find(({ aid }) => aid === other.lineage.text);
      if (node?.liveness !== 'up') return `${machine.name} sees ${other.name} as ${node?.liveness ?? 'unknown'}`;
      if (node.contest?.believed === true) return `${machine.name} sees ${other.name} on two machines`;
      if (node.trust !== null && node.trust.standing !== 'clear')
        return `${other.name} is ${node.trust.standing} to ${machine.name}`;
    }
    const end = ledgerEnd(machine);
    ledgers.set(end, `${machine.name} (${end})`);
  }
  return ledgers.size > 1 ? `${[...ledgers.values()].join(' and ')} have different histories of the mesh` : undefined;
}
