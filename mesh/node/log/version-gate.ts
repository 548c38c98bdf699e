/** Raises the mesh version once the members support a newer one, and reports when this agent is too old for its mesh. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { HOUR, type Millis, MINUTE } from '#core/time/time.ts';
import type { Member } from '#mesh/admission/registry.ts';
import { encodeVersionEntry } from '#mesh/ledger/entry-versions.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { LogReplica } from './log-replica.ts';
import type { Proposals } from './proposals.ts';

/** How long every required member must have run the newer agent before the leader raises the version by itself. */
const ROLLBACK_WINDOW_MS: Millis = 24 * HOUR;

interface Dependencies {
  readonly replica: LogReplica;
  readonly proposals: Proposals;
}

export class VersionGate {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  #checkAt: Millis = 0;
  #haltReported = false;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
  }

  /** On the leader, raises the mesh version at once, which ends the period in which agents can be rolled back. */
  finalize(id: number, dryRun: boolean, mesh: MeshState): void {
    const value = { from: mesh.version, to: Math.max(mesh.version, this.#node.supportedVersion) };
    const blockers = value.from === value.to ? [] : this.#blockers(mesh);
    if (blockers.length > 0)
      return this.#node.refuse(
        id,
        ERROR_CODE.cannotFinalizeUpgrade,
        `cannot raise the mesh to version ${value.to}: ${blockers.join(', ')}`,
      );
    if (dryRun || value.from === value.to) return this.#node.fx.reply({ id, kind: 'done', value });
    this.#deps.proposals.enter(encodeVersionEntry(value.to), (failed) => {
      if (failed === undefined) this.#node.fx.reply({ id, kind: 'done', value });
      else this.#node.refuse(id, failed.code, failed.text);
    });
  }

  /**
   * Reports that this agent is too old for the mesh, and on the leader raises the version once the rollback window has
   * passed. Needs no timer, because a member ticks at least once a minute.
   */
  tick(): void {
    const { mesh, now, peers, startedAt, supportedVersion } = this.#node;
    if (mesh === null) return;
    if (mesh.ledger.halted !== null && !this.#haltReported) {
      this.#haltReported = true;
      this.#node.event(
        'UPGRADE_REQUIRED',
        'critical',
        `upgrade required: ${mesh.ledger.halted}`,
        this.#node.self.text,
        null,
      );
    }
    if (now.mono < this.#checkAt || !mesh.log.decides) return;
    this.#checkAt = now.mono + MINUTE;
    if (mesh.ledger.halted !== null) return this.#deps.replica.onLog(mesh.log.giveWay(now));
    if (mesh.version >= supportedVersion || this.#blockers(mesh).length > 0) return;
    // An update that is postponed on some node is still under way.
    if ([...peers.values()].some(({ session }) => session !== null && session.peerVersion < supportedVersion)) return;
    const upgradedAt = Math.max(
      startedAt,
      ...this.#required(mesh).map(({ text }) => peers.get(text)?.versionSince ?? now.mono),
    );
    if (now.mono >= upgradedAt + ROLLBACK_WINDOW_MS)
      this.#deps.proposals.enter(encodeVersionEntry(supportedVersion), () => undefined);
  }

  /**
   * Returns the members that must run the newer agent before the version is raised. Version 1 agents skip entries they
   * cannot read, so the first raise needs every member. Later raises need the voters and learners, and the remote
   * devices, which nobody is near enough to update by hand.
   */
  #required(mesh: MeshState): readonly Member[] {
    const isRequired = (text: string): boolean => mesh.version === 1 || mesh.log.isServer(text) || mesh.isRemote(text);
    return mesh.members().filter(({ text }) => text !== this.#node.self.text && isRequired(text));
  }

  /**
   * Returns the reasons why the version cannot be raised now. An offline member blocks the raise, because it may have
   * been rolled back since it was last seen.
   */
  #blockers(mesh: MeshState): readonly string[] {
    return this.#required(mesh).flatMap(({ text, name }) => {
      const session = this.#node.peers.get(text)?.session;
      if (session == null) return `${name} is offline`;
      return session.peerVersion < this.#node.supportedVersion ? `${name} runs an older agent` : [];
    });
  }
}
