/**
 * Two histories of the mesh (C-40): what a peer brings of the ledger and this node cannot take. They come of the only
 * voter's card, copied or put back. Until the owner has said which counts, each node keeps its own and its links, and
 * nobody is blamed; then everybody has the one, and says what went with the other.
 */
import { hex } from '#core/bytes/bytes.ts';
import { registryDifference } from '#mesh/admission/registry-difference.ts';
import type { Registry } from '#mesh/admission/registry.ts';
import type { LogFault, Parting, Replaced } from '#mesh/consensus/node/log-effects.ts';
import type { SwarmCore } from '../core.ts';
import type { MeshState } from '../mesh-state.ts';
import type { ForkDoor } from '../doors/log.ts';
import type { PartingView } from '../views.ts';

export class ForkDesk implements ForkDoor {
  readonly #core: SwarmCore;
  /** Ends of other histories that were told of. */
  readonly #told = new Set<string>();

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  onFault({ from, why }: LogFault): void {
    const session = this.#core.peers.get(from)?.session;
    if (session != null) this.#core.rooms.links.misbehaved(session, 'CHAIN_MISMATCH', why);
  }

  onParted(parting: Parting, mesh: MeshState): void {
    const end = hex(parting.theirs.at(-1)?.digest ?? mesh.log.head);
    if (this.#told.has(end)) return;
    this.#told.add(end);
    const view = this.viewOf(parting, mesh);
    this.#core.event('LEDGER_FORKED', 'critical', `${view.text}. ${view.next}`, parting.from, null, {
      entry: view.entry,
      theirs: view.theirs,
      ours: view.ours,
    });
  }

  view(mesh: MeshState): PartingView | null {
    const { parting } = mesh.log;
    return parting === null ? null : this.viewOf(parting, mesh);
  }

  viewOf({ from, common, theirs }: Parting, mesh: MeshState): PartingView {
    const name = this.#core.nameOf(from);
    const ours = mesh.log.commitIndex - common;
    const differences = registryDifference(mesh.registry, mesh.folded(common, theirs), this.#core.now.wall);
    const what = differences.length === 0 ? 'nothing that people would notice differs' : `by that one ${differences.join(', ')}`;
    const { why, next } = this.#wayOut(mesh, from);
    return {
      with: name,
      entry: common + 1,
      theirs: theirs.length,
      ours,
      differences,
      text: `${name} holds another history of the mesh than this node, from entry ${common + 1} on (${theirs.length} entries there, ${ours} here); ${why}; ${what}`,
      next: `${next} The other one is then dropped everywhere.`,
    };
  }

  #wayOut({ log }: MeshState, from: string): { readonly why: string; readonly next: string } {
    const { voters } = log.config;
    if (voters.length < 2) {
      const machine = this.#core.nameOf(voters[0] ?? from);
      return {
        why: `both are signed by ${machine}, whose disk was copied or put back`,
        next: `Say on ${machine} that its own history counts: \`robonet identity settle ${machine} --restored\`, or \`--copy BOOT\` where it is on two machines.`,
      };
    }
    const doubtful = voters.filter((voter) => this.#core.rooms.contests.isDisputed(voter)).map((voter) => this.#core.nameOf(voter));
    const away = voters
      .filter((voter) => voter !== this.#core.self.text && this.#core.peers.get(voter)?.session == null)
      .map((voter) => this.#core.nameOf(voter));
    return {
      why: `enough of the ${voters.length} voters speak for neither`,
      next:
        doubtful.length > 0
          ? `Where ${doubtful.join(' and ')} is on two machines, run \`robonet identity rotate\` on the one that is to stay: its history counts.`
          : `Bring back the voters that are away (${away.join(', ')}): what most of them hold counts.`,
    };
  }

  /** Called before what replaces it is believed. */
  onReplaced({ common, dropped }: Replaced, before: Registry, mesh: MeshState): void {
    const differences = registryDifference(before, mesh.registry, this.#core.now.wall);
    const what = differences.length === 0 ? 'nobody notices anything of it' : differences.join(', ');
    this.#core.event(
      'LEDGER_REPLACED',
      'warning',
      `${mesh.log.config.voters.length > 1 ? 'enough voters hold the other' : 'the owner has said which'} of two histories of the mesh: ${dropped.length} entries that this node held from ${common + 1} on are gone (${what})`,
      null,
      null,
      { entry: common + 1, dropped: dropped.length },
    );
    for (const text of before.members.keys()) {
      if (mesh.registry.members.has(text)) continue;
      if (text !== this.#core.self.text) this.#core.rooms.members.unwatch(text, 'forget');
      else if (mesh.removal(text) === undefined)
        this.#core.rooms.settlements.giveUp('this node was admitted in a history of the mesh that the owner has dropped', 'dropped');
    }
  }
}
