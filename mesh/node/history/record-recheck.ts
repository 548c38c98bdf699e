/** Rereads this node's stored record of a peer before blaming the peer for a mismatch (R6). */
import { decodePeerRecord } from '#mesh/hcth/peer-record.ts';
import { openSealedRecord } from '#mesh/hcth/sealed-record.ts';
import { findStoreFault, type StoredReading } from '#mesh/hcth/store-check.ts';
import type { Connection, Recheck } from '#mesh/node/state/connection.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { PeerIdentity } from '#mesh/session/host.ts';
import type { ResumeBlock } from '#mesh/wire/message.ts';

export class RecordRecheck {
  readonly finished = new Signal<[context: Connection, asked: Recheck]>();
  readonly #node: NodeContext;
  /** Callbacks for rechecks that no connection waits for. */
  readonly #waiting = new Map<string, () => void>();

  constructor(node: NodeContext) {
    this.#node = node;
  }

  /**
   * Starts rereading the stored record after a position mismatch (R6). The connection's handshake waits for the
   * outcome.
   */
  begin(
    context: Connection,
    identity: PeerIdentity,
    block: ResumeBlock | null,
    probed: 'silent' | 'answers' | null,
  ): void {
    context.recheck = { peer: identity, block, probed };
    this.#node.fx.recheck(identity.text);
  }

  /** Rechecks a record that a peer has disputed, and calls `ifSound` only if it is intact. */
  beginFor(peer: Peer, ifSound: () => void): void {
    this.#waiting.set(peer.text, ifSound);
    this.#node.fx.recheck(peer.text);
  }

  onRead(key: string, record: Uint8Array | null): void {
    const peer = this.#node.peers.get(key);
    if (peer === undefined) return;
    const contexts = [...this.#node.contexts.values()].filter((context) => context.recheck?.peer.text === key);
    const fault = this.#judge(peer, record, contexts[0]?.recheck?.block ?? null);
    if (fault !== undefined) this.#discardOwnRecord(peer, fault);
    const ifSound = this.#waiting.get(key);
    this.#waiting.delete(key);
    if (fault === undefined) ifSound?.();
    for (const context of contexts) {
      const asked = context.recheck;
      context.recheck = null;
      if (asked !== null) this.finished.emit(context, asked);
    }
  }

  #judge(peer: Peer, record: Uint8Array | null, block: ResumeBlock | null): string | undefined {
    const { crypto, self } = this.#node;
    const { established, received, link } = peer;
    if (established === null || received === null) return undefined;
    return findStoreFault(crypto, {
      self: self.established,
      peer: established,
      received,
      ofThisRun: link !== null,
      headAt: (sequence) => link?.receiving.headAt(sequence) ?? { kind: 'too-old' },
      stored: this.#reading(record),
      ownCheckpoints: peer.ownCheckpoints,
      peerCheckpoints: peer.peerCheckpoints,
      block,
    });
  }

  #reading(record: Uint8Array | null): StoredReading {
    if (record === null) return { kind: 'absent' };
    const body = openSealedRecord(this.#node.crypto, this.#node.self.established.signKeys, record);
    const read = body === undefined ? undefined : decodePeerRecord(body);
    return read === undefined ? { kind: 'unreadable' } : { kind: 'record', record: read };
  }

  /** Discards the local record of the peer's position, so that the position reported by the peer applies (R7). */
  #discardOwnRecord(peer: Peer, fault: string): void {
    peer.forgetPlace();
    this.#node.event(
      'RECORD_UNSOUND',
      'warning',
      `this node's record of ${this.#node.nameOf(peer.text)} is inconsistent: ${fault}; the shared history continues from the position that ${this.#node.nameOf(peer.text)} reports, without a penalty. Check this node's card and memory`,
      peer.text,
      null,
      { fault },
    );
  }
}
