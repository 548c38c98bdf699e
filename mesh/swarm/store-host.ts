/** Connects the store to this node's links, log and rights. */
import type { Millis } from '#core/time/time.ts';
import type { LogOutput } from '#mesh/consensus/node/log-effects.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import { STORE_VERSION } from '#mesh/ledger/store-entries.ts';
import type { StoreHost, StoreView } from '#mesh/store/host.ts';
import { encodeStoreMessage } from '#mesh/store/messages.ts';
import { StoreReplica } from '#mesh/store/replica.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import type { SwarmCore } from './core.ts';
import type { MeshState } from './mesh-state.ts';
import type { Refusal } from './step.ts';

/** The parts of the log layer that the store uses. */
interface LogAccess {
  readonly ledger: { send(to: string, body: Uint8Array): void; onLog(output: LogOutput): void };
  readonly decisions: {
    enter(entry: { readonly kind: string; readonly body: Uint8Array }, done: (failed: Refusal | undefined) => void): void;
    hasQuorum(mesh: MeshState): boolean;
    noLeaderWords(mesh: MeshState): string;
  };
}

/** @param log called only after construction */
export function createStoreReplica(core: SwarmCore, log: () => LogAccess): StoreReplica {
  const host: StoreHost = {
    self: core.self.text,
    clockRate: core.options.clockRate ?? 1,
    view: () => (core.mesh === null ? null : viewOf(core, core.mesh, core.now.mono)),
    outage: () => {
      const { mesh } = core;
      if (mesh === null) return undefined;
      const { decisions } = log();
      const text = `too few voters are reachable (${decisions.noLeaderWords(mesh)})`;
      return upgradeRefusal(mesh) ?? (decisions.hasQuorum(mesh) ? undefined : { code: STORE_ERRORS.unavailable, text });
    },
    rightsOf: (member) => {
      if (member === core.self.text) return 'trusted';
      const peer = core.peers.get(member);
      if (peer === undefined) return 'none';
      const rights = core.rightsOf(peer);
      if (rights.work) return 'trusted';
      return rights.host ? 'member' : 'none';
    },
    send: (to, message) => log().ledger.send(to, encodeStoreMessage(message)),
    append: (kind, body, done) => log().decisions.enter({ kind, body }, (failed) => done(failed?.text)),
    confirmLeadership: (id) => {
      if (core.mesh !== null) log().ledger.onLog(core.mesh.log.read(id, core.now));
    },
    reply: (id, outcome) => core.fx.reply('code' in outcome ? { id, kind: 'refused', refusal: outcome } : { id, kind: 'done', value: outcome }),
  };
  // The boot nonce is random in each run, even on a restored disk.
  return new StoreReplica(
    host,
    core.self.boot.nonce.subarray(0, 6).reduce((sum, byte) => sum * 256 + byte, 0),
  );
}

function upgradeRefusal({ ledger, version }: MeshState): Refusal | undefined {
  return ledger.halted === null ? versionRefusal(version, STORE_VERSION, 'the key-value store') : { code: 'RN-MESH-111', text: ledger.halted };
}

function viewOf({ self, peers }: SwarmCore, mesh: MeshState, now: Millis): StoreView {
  const { log } = mesh;
  const leader = upgradeRefusal(mesh) === undefined ? log.leader : null;
  return {
    now,
    state: mesh.store,
    commitIndex: mesh.registry.index,
    term: log.term,
    leader: leader !== null && (leader === self.text || peers.get(leader)?.session != null) ? leader : null,
    leads: leader === self.text && log.decides,
    electionMs: log.electionMsMax,
    logBytes: log.bytesSinceSnapshot,
  };
}
