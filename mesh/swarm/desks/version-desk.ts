/** Raises the mesh version once the members support a newer one, and reports when this agent is too old for its mesh. */
import { HOUR, type Millis, MINUTE } from '#core/time/time.ts';
import type { Member } from '#mesh/admission/registry.ts';
import { encodeVersionEntry } from '#mesh/ledger/entry-versions.ts';
import type { SwarmCore } from '../core.ts';
import type { VersionDoor } from '../doors/log.ts';
import type { MeshState } from '../mesh-state.ts';

/** How long every required member must have run the newer agent before the leader raises the version by itself. */
const ROLLBACK_WINDOW_MS: Millis = 24 * HOUR;

export class VersionDesk implements VersionDoor {
  readonly #core: SwarmCore;
  #checkAt: Millis = 0;
  #haltReported = false;

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  finalize(id: number, dryRun: boolean, mesh: MeshState): void {
    const value = { from: mesh.version, to: Math.max(mesh.version, this.#core.supportedVersion) };
    const blockers = value.from === value.to ? [] : this.#blockers(mesh);
    if (blockers.length > 0) return this.#core.refuse(id, 'RN-MESH-112', `cannot raise the mesh to version ${value.to}: ${blockers.join(', ')}`);
    if (dryRun || value.from === value.to) return this.#core.fx.reply({ id, kind: 'done', value });
    this.#core.rooms.decisions.enter(encodeVersionEntry(value.to), (failed) => {
      if (failed === undefined) this.#core.fx.reply({ id, kind: 'done', value });
      else this.#core.refuse(id, failed.code, failed.text);
    });
  }

  tick(): void {
    const { mesh, now, peers, startedAt, supportedVersion } = this.#core;
    if (mesh === null) return;
    if (mesh.ledger.halted !== null && !this.#haltReported) {
      this.#haltReported = true;
      this.#core.event('UPGRADE_REQUIRED', 'critical', `upgrade required: ${mesh.ledger.halted}`, this.#core.self.text, null);
    }
    if (now.mono < this.#checkAt || !mesh.log.decides) return;
    this.#checkAt = now.mono + MINUTE;
    if (mesh.ledger.halted !== null) return this.#core.rooms.ledger.onLog(mesh.log.giveWay(now));
    if (mesh.version >= supportedVersion || this.#blockers(mesh).length > 0) return;
    const upgradedAt = Math.max(startedAt, ...this.#required(mesh).map(({ text }) => peers.get(text)?.versionSince ?? now.mono));
    if (now.mono >= upgradedAt + ROLLBACK_WINDOW_MS) this.#core.rooms.decisions.enter(encodeVersionEntry(supportedVersion), () => undefined);
  }

  /** Version 1 agents skip entries they cannot read, so the first raise needs every member. Later ones need the voters and learners. */
  #required(mesh: MeshState): readonly Member[] {
    return mesh.members().filter(({ text }) => text !== this.#core.self.text && (mesh.version === 1 || mesh.log.isServer(text)));
  }

  /** An offline member blocks the raise because it may have been rolled back since it was last seen. */
  #blockers(mesh: MeshState): readonly string[] {
    return this.#required(mesh).flatMap(({ text, name }) => {
      const session = this.#core.peers.get(text)?.session;
      if (session == null) return `${name} is offline`;
      return session.peerVersion < this.#core.supportedVersion ? `${name} runs an older agent` : [];
    });
  }
}
