/** What this node knows about the storage nodes, itself included, and the way to call them. */
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Environment, Member } from './environment.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { OBJECT_LIMITS as LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import { MeshClock } from './mesh-clock.ts';
import type { Candidate } from './placement.ts';
import type { Input, Message, Method, Output, Report } from './protocol.ts';
import type { Pieces } from '#agent/features/storage/objects/public/sealed-record.ts';

/** The fewest nodes that must be able to take a write, unless fewer copies are wanted. */
const COPIES_MIN = 2;
/** The time in which two syncs have tried to reach a member again. */
const RECONNECT_MS = 2 * LIMITS.syncMs;

const OBSTACLES = {
  full: 'is full',
  overfull: 'is full',
  budget: 'has used its daily write budget',
  'read-only': 'has a read-only disk',
} as const;

export interface ReachableNode extends Member, Candidate {
  readonly report: Report;
}

export interface Peer {
  /** The node's latest status report, even if it has become unreachable since. */
  report: Report | undefined;
  /** Since when the node has been unreachable, in this node's running time. Null while it responds. */
  absentSince: number | null;
  /** Why the peer denied this node's last call, as it does when this node is quarantined. */
  denial?: string | undefined;
  /** True if the peer delayed a read. Its next report clears this. */
  isSlow: boolean;
  /** The position up to which the peer has copied this node's log. */
  copiedSeq: number;
  openWrites: readonly string[];
}

export class Cluster {
  readonly clock: MeshClock;
  readonly #env: Environment;
  readonly #serve: Environment['call'];
  readonly #peers = new Map<string, Peer>();

  /** `serve` handles this node's calls to itself. */
  constructor(env: Environment, serve: Environment['call']) {
    this.#env = env;
    this.#serve = serve;
    this.clock = new MeshClock(env);
  }

  peer(id: string): Peer {
    let peer = this.#peers.get(id);
    if (peer === undefined) {
      peer = { report: undefined, absentSince: this.#env.elapsed(), isSlow: false, copiedSeq: 0, openWrites: [] };
      this.#peers.set(id, peer);
    }
    return peer;
  }

  reachable(): ReachableNode[] {
    const nodes: ReachableNode[] = [];
    for (const member of this.#env.members()) {
      const peer = this.peer(member.id);
      if (!member.isUp) peer.absentSince ??= this.#env.elapsed();
      if (peer.absentSince === null && peer.report !== undefined)
        nodes.push({ ...member, report: peer.report, weight: peer.report.capacityBytes });
    }
    return nodes;
  }

  /** Nodes that take new chunks. */
  accepting(): ReachableNode[] {
    return this.reachable().filter(({ report, isDraining }) => report.state === 'ok' && !isDraining);
  }

  /** Nodes that take new objects that fit in their record. */
  acceptingSmall(): ReachableNode[] {
    return this.writable().filter(({ report }) => report.state !== 'overfull');
  }

  /** Nodes that count as copies of new records. */
  writable(): ReachableNode[] {
    return this.reachable().filter(({ report, isDraining }) => report.state !== 'read-only' && !isDraining);
  }

  /** Nodes that may hold chunks and have been absent for less than the grace time. */
  inGrace(): Member[] {
    return this.#env.members().filter(({ id }) => {
      const { absentSince, report } = this.peer(id);
      return (
        absentSince !== null &&
        report?.usedBytes !== 0 &&
        this.#env.elapsed() - absentSince < this.#env.policy().graceMs
      );
    });
  }

  isDraining(): boolean {
    return this.#env.members().some(({ id, isDraining }) => id === this.#env.self && isDraining);
  }

  isGateway(node: string): boolean {
    return this.#env.members().some(({ id, isGateway }) => id === node && isGateway);
  }

  /** The gateways that still hold chunks. */
  formerHolders(): string[] {
    const gateways = this.#env.members().filter(({ isGateway }) => isGateway);
    return gateways.map(({ id }) => id).filter((id) => (this.peer(id).report?.usedBytes ?? 0) > 0);
  }

  /** The members that this node cannot ask now. */
  unreachable(): Member[] {
    const reachable = new Set(this.reachable().map(({ id }) => id));
    return this.#env.members().filter(({ id }) => !reachable.has(id));
  }

  /**
   * Whether the only unreachable members are online, and have failed a call so recently that the next sync may reach
   * them. That happens whenever links are renewed, as after a key rotation.
   */
  isReconnecting(): boolean {
    const unreachable = this.unreachable();
    const hasJustFailed = ({ id, isUp }: Member): boolean => {
      const { absentSince, report } = this.peer(id);
      const absentMs = this.#env.elapsed() - (absentSince ?? -Infinity);
      return isUp && report !== undefined && absentMs < RECONNECT_MS;
    };
    return unreachable.length > 0 && unreachable.every(hasJustFailed);
  }

  copiesWanted(): number {
    return Math.max(
      1,
      Math.min(this.#env.policy().copies, this.#env.members().filter(({ isDraining }) => !isDraining).length),
    );
  }

  /** The copies that a drain must leave on other nodes. It does not wait for nodes that are offline. */
  copiesForDrain(): number {
    return Math.max(1, Math.min(this.copiesWanted(), this.reachable().filter(({ isDraining }) => !isDraining).length));
  }

  copiesNeeded(acceptRisk: boolean): number {
    return acceptRisk ? 1 : Math.min(COPIES_MIN, this.copiesWanted());
  }

  /** Returns why the nodes that look unreachable refuse this node, or undefined if they do not. */
  denial(): string | undefined {
    if (this.#env.isRefused()) return 'the mesh refuses this node; `robonet status` has the cause';
    const [denial] = this.unreachable().flatMap(({ id, isUp }) => (isUp ? (this.peer(id).denial ?? []) : []));
    return denial;
  }

  /** Throws if all other nodes refuse this one. It then misses their changes, and would list them as offline. */
  checkAdmitted(): void {
    const denial = this.denial();
    const isAlone = (): boolean => this.reachable().every(({ id }) => id === this.#env.self);
    if (denial !== undefined && isAlone()) throw new Fault(ERROR_CODE.nodeNotPermitted, denial);
  }

  /** Returns the fault for a write that too few nodes can take, with each other node's reason. */
  tooFew(able: readonly string[], needed: number, effect?: string): Fault {
    const missing = this.#env.members().filter(({ id, isGateway }) => !isGateway && !able.includes(id));
    const denial = this.denial();
    if (denial !== undefined)
      return new Fault(ERROR_CODE.nodeNotPermitted, denial, effect === undefined ? {} : { effect });
    const reasons = missing.map(({ id, name, isDraining }) => {
      const { absentSince, report } = this.peer(id);
      if (absentSince !== null || report === undefined) return `${name} is unreachable`;
      return `${name} ${isDraining ? 'is draining' : report.state === 'ok' ? 'refused it' : OBSTACLES[report.state]}`;
    });
    const message = `the write needs ${needed} ${needed === 1 ? 'node' : 'nodes'}, and ${able.length} can take it: ${reasons.join(', ')}`;
    // Not even a single copy can be stored, so --accept-risk would not help.
    const next = advise`Check the nodes with ${listing('store status')}. ${inTerminal('If they are full, it lists what `robonet store prune` can free; or add a node or a disk.')}`;
    return new Fault(errors.tooFewStorageNodes, message, {
      ...(effect !== undefined && { effect }),
      ...(able.length === 0 && { next }),
    });
  }

  /**
   * Sends a request to a storage node. Returns undefined if it fails; the node then counts as unreachable until its
   * next report.
   */
  async call<Name extends Method>(
    node: string,
    method: Name,
    value: Input<Name>,
    data?: Pieces,
  ): Promise<Message<Output<Name>> | undefined> {
    const isSelf = node === this.#env.self;
    try {
      const response = await (isSelf
        ? this.#serve(node, method, { value, data })
        : this.#env.call(node, method, { value, data }));
      this.peer(node).denial = undefined;
      return response;
    } catch (error) {
      this.peer(node).denial = isFault(error, ERROR_CODE.nodeNotPermitted) ? error.message : undefined;
      if (isSelf) this.#env.onError(error);
      else this.peer(node).absentSince ??= this.#env.elapsed();
      return undefined;
    }
  }
}
