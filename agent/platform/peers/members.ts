/** The member list, cached: building a full status for every call is too slow for hot paths. */
import { systemClock } from '../time/clock.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { NodeView, OwnStatusView, StatusView } from '#mesh/node/state/views.ts';
import { isRemote } from './remote.ts';
import { findMember, membersOf } from './selection.ts';

/** How long the member list is cached. It must expire because capabilities and trust change without an event. */
const CACHE_MS = 250;
/**
 * How long a remote device caches its view of other remote devices. It has no link to them, so that view rarely
 * changes.
 */
const OTHER_DEVICES_CACHE_MS = 10_000;
/** The time within which a newly started node discovers every running node. */
const DISCOVERY_MS = 10_000;
/**
 * The events that invalidate the cached member list. The last two replace the mesh log and with it the voters, and
 * rights depend on who is the only voter.
 */
const MEMBERSHIP_EVENT =
  /^(?:MEMBER_|IDENTITY_|LEFT|JOINED$|MESH_FOUNDED$|LEADER_CHANGED$|VOTERS_CHANGED$|QUORUM_REPAIRED$|LEDGER_FOLLOWED$)/;

interface Snapshot {
  readonly at: number;
  readonly self: NodeView;
  readonly isRefused: boolean;
  /** The members read so far. The cost of reading one must not grow with the mesh. */
  readonly byAid: Map<string, NodeView>;
  all: readonly NodeView[] | null;
}

interface Source extends Pick<MeshNode, 'ownStatus' | 'memberView' | 'onEvent'> {
  status(): Pick<StatusView, 'nodes' | 'self'>;
}

export class Members {
  readonly #node: Source;
  #snapshot: Snapshot | null = null;
  /** The last complete member list, cached only on a remote device. A membership event clears it. */
  #wholeList: { readonly at: number; readonly all: readonly NodeView[] } | null = null;
  /** This node's current incarnation, when it began, and the nodes seen alive since then. */
  #run = { incarnation: null as number | null, since: 0, heardOf: new Set<string>() };

  constructor(node: Source) {
    this.#node = node;
    this.onChange(() => this.refresh());
  }

  /** Returns a list of these members that never changes, for a mesh that a plan supposes. */
  static supposing(own: OwnStatusView, nodes: readonly NodeView[]): Members {
    return new Members({
      status: () => ({ nodes, self: { ...own.self, self: false, liveness: 'left' } }),
      ownStatus: () => own,
      memberView: (aid) => nodes.find((node) => node.aid === aid),
      onEvent: () => () => undefined,
    });
  }

  /** Drops the cache, so that the next read sees every change, even one that had no event. */
  refresh(): void {
    this.#snapshot = null;
    this.#wholeList = null;
  }

  self(): NodeView {
    return this.#current().self;
  }

  /** Whether the mesh refuses this node, as after a ban. Its view of the mesh is then outdated. */
  isRefused(): boolean {
    return this.#current().isRefused;
  }

  /** All members, this node included. A node without a mesh lists only itself. */
  list(): readonly NodeView[] {
    const snapshot = this.#current();
    if (snapshot.all === null) {
      snapshot.all = this.#readAll(snapshot);
      for (const member of snapshot.all) this.#keep(snapshot, member);
    }
    return snapshot.all;
  }

  online(): readonly NodeView[] {
    return this.list().filter(({ self, liveness }) => self || liveness === 'up');
  }

  /**
   * Whether the failure detector has found the node down. Base a failover only on this: after this node's start or a
   * jump of its clock, `liveness` is also `down` for nodes that it has not discovered yet.
   */
  hasFailed(aid: string): boolean {
    return (
      this.get(aid)?.liveness === 'down' &&
      (this.#run.heardOf.has(aid) || systemClock.mono() - this.#run.since >= DISCOVERY_MS)
    );
  }

  /** Returns the node with this name, fingerprint or identity. Throws with a suggestion if there is none. */
  find(reference: string): NodeView {
    const member = this.get(reference);
    if (member !== undefined) return member;
    // A node with a recovered identity is not in its own list until the mesh admits it.
    return reference === this.self().aid ? this.self() : findMember(this.list(), reference);
  }

  /** Returns the node with this identity, or undefined if it is not in the mesh. */
  get(aid: string): NodeView | undefined {
    const snapshot = this.#current();
    const known = snapshot.byAid.get(aid);
    if (known !== undefined || snapshot.all !== null) return known;
    const member = this.#node.memberView(aid);
    if (member !== undefined) this.#keep(snapshot, member);
    return member;
  }

  /** Calls back when a member joins, leaves, or changes liveness or role. Returns the unsubscribe function. */
  onChange(listener: () => void): () => void {
    return this.#node.onEvent(({ code }) => {
      if (MEMBERSHIP_EVENT.test(code)) listener();
    });
  }

  #readAll({ at, self }: Snapshot): readonly NodeView[] {
    if (!isRemote(self)) return membersOf(this.#node.status());
    if (this.#wholeList === null || at - this.#wholeList.at > OTHER_DEVICES_CACHE_MS)
      this.#wholeList = { at, all: membersOf(this.#node.status()) };
    return this.#wholeList.all.map((member) => {
      if (member.self) return self;
      return isRemote(member) ? member : (this.#node.memberView(member.aid) ?? member);
    });
  }

  #keep({ byAid }: Snapshot, member: NodeView): void {
    byAid.set(member.aid, member);
    if (member.liveness !== 'down') this.#run.heardOf.add(member.aid);
  }

  #current(): Snapshot {
    const at = systemClock.mono();
    if (this.#snapshot === null || at - this.#snapshot.at > CACHE_MS) {
      const { self, state } = this.#node.ownStatus();
      if (this.#run.incarnation !== self.incarnation)
        this.#run = { incarnation: self.incarnation, since: at, heardOf: new Set() };
      this.#snapshot = { at, self, isRefused: state === 'refused', byAid: new Map(), all: null };
    }
    return this.#snapshot;
  }
}
