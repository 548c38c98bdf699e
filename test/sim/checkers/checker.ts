/**
 * What a checker is: one thing that must hold, looked for while everything is being hurt, or waited for once all is whole
 * again. Checkers see the world and the truth about it; nodes see neither.
 */
import { hex } from '#core/bytes/bytes.ts';
import { unpackHardState } from '#mesh/consensus/node/stored-log.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import type { Machine } from '../machine.ts';
import type { Truth } from '../truth.ts';
import type { World } from '../world.ts';

/** What checkers look at. */
export interface Scene {
  readonly world: World;
  readonly truth: Truth;
}

/** One invariant. Each hook answers with what is wrong. */
export interface Checker {
  readonly name: string;
  /** A machine began a run. */
  onRun?(machine: Machine, how: 'started' | 'remembered'): string | undefined;
  /** After every step of a machine: it has to be quick. */
  onStep?(machine: Machine): string | undefined;
  /** Something that a machine shows may have changed. */
  onView?(machine: Machine, view: StatusView): string | undefined;
  /** After the healing: what is still missing. Asked again until nothing is, within a bound. */
  pending?(): string | undefined;
}

/** Makes a checker for one trace. */
export type MakeChecker = (scene: Scene) => Checker;

/** Whether nobody has tampered with any machine of this identity. */
export function isHonest(scene: Scene, aid: string): boolean {
  const lineage = scene.world.lineageOf(aid);
  return lineage !== undefined && !lineage.restored && !lineage.cloned && !lineage.forked && !lineage.lying;
}

/** Up to which entry of the mesh's log it has decided; 0 without a mesh. */
export function commitOf({ run }: Machine): number {
  return run?.view.mesh?.commitIndex ?? 0;
}

/** The same, and the signature under the last entry on its disk: that covers everything before it. The states of a server stand between the entries. */
export function ledgerEnd(machine: Machine): string {
  const last = machine.disk.ledger.findLast((record) => unpackHardState(record) === undefined);
  return last === undefined ? 'nothing' : `${commitOf(machine)}/${hex(last.subarray(-8))}`;
}

/** Whether this machine's key was replaced on another disk: whoever hears of that refuses it, for good. */
export function hasOldKey(machine: Machine): boolean {
  return machine.identity.established.rotations < machine.lineage.rotations;
}

/** Machines that run and whose memory nobody has tampered with. */
export function honestMachines(scene: Scene): readonly Machine[] {
  return scene.world.machines.filter((machine) => machine.run !== null && isHonest(scene, machine.lineage.text));
}
