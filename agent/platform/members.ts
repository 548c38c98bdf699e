/** The member list, cached: building a full status for every call is too slow for hot paths. */
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { findMember, membersOf } from './peers/selection.ts';

/** Capabilities and trust change without an event, so the cache also expires. */
const CACHE_MS = 250;
/** A node that has started hears of every running member within this time. */
const DISCOVERY_MS = 10_000;
const MEMBERSHIP_EVENT = /^(?:MEMBER_|IDENTITY_|LEFT|JOINED$|MESH_FOUNDED$|LEADER_CHANGED$|VOTERS_CHANGED$)/;

interface Snapshot {
  readonly at: number;
  readonly self: NodeView;
  readonly isRefused: boolean;
  readonly all: readonly NodeView[];
  readonly byAid: ReadonlyMap<string, NodeView>;
}

export class Members {
  readonly #node: Pick<MeshNode, 'status' | 'onEvent'>;
  #snapshot: Snapshot | null = null;
  /** This node's present incarnation. */
  #run = { incarnation: null as number | null, since: 0, heardOf: new Set<string>() };

  constructor(node: Pick<MeshNode, 'status' | 'onEvent'>) {
    this.#node = node;
    this.onChange(() => (this.#snapshot = null));
  }

  self(): NodeView {
    return this.#current().self;
  }

  /** The mesh refuses this node, as after a ban, so what it knows of the mesh is outdated. */
  isRefused(): boolean {
    return this.#current().isRefused;
  }

  /** All members, this node included. A node without a mesh lists only itself. */
  list(): readonly NodeView[] {
    return this.#current().all;
  }

  online(): readonly NodeView[] {
    return this.list().filter(({ self, liveness }) => self || liveness === 'up');
  }

  /**
   * Whether the failure detector has found the member down. After this node's start or a jump of its clock, `liveness` is also `down`
   * for members that it has not heard of yet, so only this may cause a failover.
   */
  hasFailed(aid: string): boolean {
    return this.get(aid)?.liveness === 'down' && (this.#run.heardOf.has(aid) || performance.now() - this.#run.since >= DISCOVERY_MS);
  }

  /** By name, fingerprint or identity. Throws with a suggestion if there is none. */
  find(reference: string): NodeView {
    const { all, byAid } = this.#current();
    return byAid.get(reference) ?? findMember(all, reference);
  }

  /** Undefined for an identity that is no member. */
  get(aid: string): NodeView | undefined {
    return this.#current().byAid.get(aid);
  }

  /** Calls back when a member joins, leaves, or changes liveness or role. Returns the unsubscribe function. */
  onChange(listener: () => void): () => void {
    return this.#node.onEvent(({ code }) => {
      if (MEMBERSHIP_EVENT.test(code)) listener();
    });
  }

  #current(): Snapshot {
    const at = performance.now();
    if (this.#snapshot === null || at - this.#snapshot.at > CACHE_MS) {
      const status = this.#node.status();
      const all = membersOf(status);
      if (this.#run.incarnation !== status.self.incarnation) this.#run = { incarnation: status.self.incarnation, since: at, heardOf: new Set() };
      for (const { aid, liveness } of all) if (liveness !== 'down') this.#run.heardOf.add(aid);
      this.#snapshot = { at, self: status.self, isRefused: status.state === 'refused', all, byAid: new Map(all.map((node) => [node.aid, node])) };
    }
    return this.#snapshot;
  }
}
