/** Connects the store to this node's links, log and rights. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { Millis } from '#core/time/time.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import { STORE_VERSION } from '#mesh/ledger/store-entries.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Refusal } from '#mesh/node/state/step.ts';
import type { StoreHost, StoreView } from '#mesh/store/host.ts';
import { encodeStoreMessage } from '#mesh/store/messages.ts';
import { StoreReplica } from '#mesh/store/replica.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import type { LogReplica } from './log-replica.ts';
import type { Proposals } from './proposals.ts';
import type { RepairFence } from './repair-fence.ts';

interface Dependencies {
  readonly access: PeerAccess;
  readonly replica: LogReplica;
  readonly fence: RepairFence;
  readonly proposals: Proposals;
}

export function createStoreReplica(
  node: NodeContext,
  { access, replica, fence, proposals }: Dependencies,
): StoreReplica {
  const host: StoreHost = {
    self: node.self.text,
    clockRate: node.options.clockRate ?? 1,
    view: () => (node.mesh === null ? null : viewOf(node, node.mesh, node.now.mono)),
    outage: () => {
      const { mesh } = node;
      if (mesh === null) return undefined;
      const text = `too few voters are reachable (${proposals.noLeaderReason(mesh)})`;
      return upgradeRefusal(mesh) ?? (proposals.hasQuorum(mesh) ? undefined : { code: STORE_ERRORS.unavailable, text });
    },
    rightsOf: (member) => {
      if (member === node.self.text) return node.mesh?.isRemote(member) === true ? 'own' : 'trusted';
      const peer = node.peers.get(member);
      if (peer === undefined) return 'none';
      const rights = access.rightsOf(peer);
      if (rights.work) return 'trusted';
      if (rights.host) return 'member';
      return rights.own ? 'own' : 'none';
    },
    send: (to, message) => replica.send(to, encodeStoreMessage(message)),
    append: (kind, body, done) => proposals.enter({ kind, body }, (failed) => done(failed?.text)),
    confirmLeadership: (id) => {
      if (node.mesh !== null) replica.onLog(node.mesh.log.read(id, node.now));
    },
    reply: (id, outcome) =>
      node.fx.reply(
        'code' in outcome ? { id, kind: 'refused', refusal: outcome } : { id, kind: 'done', value: outcome },
      ),
  };
  // The boot nonce is random in each run, even on a restored disk.
  const store = new StoreReplica(
    host,
    node.self.boot.nonce.subarray(0, 6).reduce((sum, byte) => sum * 256 + byte, 0),
  );
  fence.storeMessage.on((from, message) => store.onMessage(from, message));
  replica.responded.on((responses) => store.onLog(responses));
  return store;
}

function upgradeRefusal({ ledger, version }: MeshState): Refusal | undefined {
  return ledger.halted === null
    ? versionRefusal(version, STORE_VERSION, 'the key-value store')
    : { code: ERROR_CODE.upgradeRequired, text: ledger.halted };
}

function viewOf({ self, peers }: NodeContext, mesh: MeshState, now: Millis): StoreView {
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
