/** Handles a forked log, caused by copying or restoring the only voter's disk (C-40). Each node keeps its branch until the owner picks one. */
import { hex } from '#core/bytes/bytes.ts';
import { registryDifference } from '#mesh/admission/registry-difference.ts';
import type { Registry } from '#mesh/admission/registry.ts';
import type { LogFault, Fork, Replaced } from '#mesh/consensus/node/log-effects.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { MemberTracker } from '#mesh/node/links/member-tracker.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { ForkView } from '#mesh/node/state/views.ts';
import type { LogReplica } from './log-replica.ts';

interface Dependencies {
  readonly members: MemberTracker;
  readonly links: Links;
  readonly replica: LogReplica;
}

interface Hooks {
  /** Whether two machines claim this identity. */
  readonly isDisputed: (member: AidText) => boolean;
}

export class ForkHandler {
  /** Emitted when this node was admitted only in the branch of the log that was discarded. */
  readonly admissionDropped = new Signal<[]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #hooks: Hooks;
  /** The heads of the divergent histories already reported. */
  readonly #reported = new Set<string>();

  constructor(node: NodeContext, deps: Dependencies, hooks: Hooks) {
    this.#node = node;
    this.#deps = deps;
    this.#hooks = hooks;
    deps.replica.faulted.on((fault) => this.#onFault(fault));
    deps.replica.replaced.on((replaced, before, mesh) => this.#onReplaced(replaced, before, mesh));
    deps.replica.forked.on((fork, mesh) => this.#onFork(fork, mesh));
  }

  #onFault({ from, why }: LogFault): void {
    const session = this.#node.peers.get(from)?.session;
    if (session != null) this.#deps.links.misbehaved(session, 'CHAIN_MISMATCH', why);
  }

  #onFork(fork: Fork, mesh: MeshState): void {
    const end = hex(fork.theirs.at(-1)?.digest ?? mesh.log.head);
    if (this.#reported.has(end)) return;
    this.#reported.add(end);
    const view = this.#viewOf(fork, mesh);
    this.#node.event('LEDGER_FORKED', 'critical', `${view.text}. ${view.next}`, fork.from, null, {
      entry: view.entry,
      theirs: view.theirs,
      ours: view.ours,
    });
  }

  /** Returns the fork that the owner must resolve, or null if the log has no fork. */
  view(mesh: MeshState): ForkView | null {
    const { fork } = mesh.log;
    return fork === null ? null : this.#viewOf(fork, mesh);
  }

  #viewOf({ from, common, theirs }: Fork, mesh: MeshState): ForkView {
    const name = this.#node.nameOf(from);
    const ours = mesh.log.commitIndex - common;
    const differences = registryDifference(mesh.registry, mesh.folded(common, theirs), this.#node.now.wall);
    const what = differences.length === 0 ? 'there is no visible difference' : `by that one ${differences.join(', ')}`;
    const { why, next } = this.#remedy(mesh, from);
    return {
      with: name,
      entry: common + 1,
      theirs: theirs.length,
      ours,
      differences,
      text: `${name} holds another history of the mesh than this node, from entry ${common + 1} on (${theirs.length} entries there, ${ours} here); ${why}; ${what}`,
      next: `${next} The other history is then discarded on all nodes.`,
    };
  }

  #remedy({ log }: MeshState, from: string): { readonly why: string; readonly next: string } {
    const { voters } = log.config;
    if (voters.length < 2) {
      const machine = this.#node.nameOf(voters[0] ?? from);
      return {
        why: `both are signed by ${machine}, whose disk was cloned or restored`,
        next: `To keep the history of ${machine}, run there: \`robonet identity settle ${machine} --restored\`, or use \`--copy BOOT\` if it runs on two machines.`,
      };
    }
    const doubtful = voters.filter((voter) => this.#hooks.isDisputed(voter)).map((voter) => this.#node.nameOf(voter));
    const away = voters
      .filter((voter) => voter !== this.#node.self.text && this.#node.peers.get(voter)?.session == null)
      .map((voter) => this.#node.nameOf(voter));
    return {
      why: `neither has a quorum of the ${voters.length} voters`,
      next:
        doubtful.length > 0
          ? `If ${doubtful.join(' and ')} runs on two machines, run \`robonet identity rotate\` on the one you want to keep: its history wins.`
          : `Bring the offline voters back (${away.join(', ')}): the majority's history wins.`,
    };
  }

  /**
   * Reports that another branch of the log has replaced this node's, and stops tracking the members that only the
   * discarded branch had.
   */
  #onReplaced({ common, dropped }: Replaced, before: Registry, mesh: MeshState): void {
    const differences = registryDifference(before, mesh.registry, this.#node.now.wall);
    const what = differences.length === 0 ? 'no visible effect' : differences.join(', ');
    this.#node.event(
      'LEDGER_REPLACED',
      'warning',
      `${mesh.log.config.voters.length > 1 ? 'enough voters hold the other' : 'the owner chose the other'} of two histories of the mesh: ${dropped.length} entries that this node held from ${common + 1} on are gone (${what})`,
      null,
      null,
      { entry: common + 1, dropped: dropped.length },
    );
    for (const text of before.members.keys()) {
      if (mesh.registry.members.has(text)) continue;
      if (text !== this.#node.self.text) this.#deps.members.unwatch(text, 'forget');
      else if (mesh.removal(text) === undefined) this.admissionDropped.emit();
    }
  }
}
