/** A node's record of a network partition. It is stored, served to members, and merged for `heal-report`. */
import { decodeRmp } from '#core/msgpack/decode.ts';
import { encodeRmp } from '#core/msgpack/encode.ts';
import { intField, intOf, listField, listOf, mapField, mapOf, strOf } from '#core/msgpack/fields.ts';
import type { RmpMap } from '#core/msgpack/value.ts';
import type { Millis } from '#core/time/time.ts';
import { type AidText, aidText, parseAid } from '#mesh/hcth/identity-text.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';

/** The RPC method that returns a member's record of the last partition, or an empty body. */
export const SPLIT_METHOD = 'mesh.split';

/** A change that was committed, refused or dropped during a partition. */
export interface PartitionAction {
  /** The kind of a decision (`token`, `admit`, …) or of a command (`invite`, …). */
  readonly what: string;
  /** The time of the action, by the wall clock of the node that performed it. */
  readonly at: Millis;
  /** The action's log index, or null if it was never appended. */
  readonly index: number | null;
}

/** The total number of actions of one kind, and the latest of them. */
export interface PartitionActions {
  readonly count: number;
  readonly newest: readonly PartitionAction[];
}

/** One node's record of a network partition. Times are by that node's wall clock. */
export interface SplitAccount {
  readonly from: Millis;
  readonly until: Millis;
  /** `together`: the reachable members, including this node. `apart`: the unreachable ones that kept running. */
  readonly together: readonly AidText[];
  readonly apart: readonly AidText[];
  readonly term: number;
  readonly leader: AidText | null;
  /** The reachable voters, all voters, and the quorum. */
  readonly voters: { readonly reached: number; readonly all: number; readonly quorum: number };
  readonly decided: PartitionActions;
  /** Commands refused for lack of a quorum. */
  readonly refused: PartitionActions;
  /** Uncommitted local entries that the other side overwrote. */
  readonly dropped: PartitionActions;
}

/** Returns the list with `deed` added, dropping the oldest actions beyond the limit. */
export function withAction({ count, newest }: PartitionActions, deed: PartitionAction): PartitionActions {
  return { count: count + 1, newest: [...newest, deed].slice(-LIMITS.deedsMax) };
}

/** Encodes a partition record for storage and for the wire. */
export function encodeSplitAccount(account: SplitAccount): Uint8Array {
  const { from, until, together, apart, term, leader, voters, decided, refused, dropped } = account;
  const ids = (texts: readonly AidText[]): Uint8Array[] =>
    texts.slice(0, LIMITS.splitNamesMax).flatMap((text) => parseAid(text) ?? []);
  const deeds = ({ count, newest }: PartitionActions) => ({
    n: count,
    l: newest.map(({ what, at, index }) => [what, Math.floor(at), index]),
  });
  return encodeRmp({
    f: Math.floor(from),
    u: Math.floor(until),
    w: ids(together),
    a: ids(apart),
    t: term,
    l: leader === null ? null : (parseAid(leader) ?? null),
    v: [voters.reached, voters.all, voters.quorum],
    d: deeds(decided),
    r: deeds(refused),
    x: deeds(dropped),
  });
}

export function decodeSplitAccount(bytes: Uint8Array): SplitAccount | undefined {
  const decoded = decodeRmp(bytes);
  const map = decoded.kind === 'ok' ? mapOf(decoded.value) : undefined;
  if (map === undefined) return undefined;
  const from = intField(map, 'f');
  const until = intField(map, 'u');
  const term = intField(map, 't');
  const together = readIds(map, 'w');
  const apart = readIds(map, 'a');
  const [reached, all, quorum] = (listField(map, 'v', 3) ?? []).map((value) => intOf(value));
  const [decided, refused, dropped] = ['d', 'r', 'x'].map((key) => readActions(mapField(map, key)));
  const leader = map.get('l');
  const leads =
    leader === null ? null : leader instanceof Uint8Array && leader.length === 32 ? aidText(leader) : undefined;
  if (
    from === undefined ||
    until === undefined ||
    term === undefined ||
    together === undefined ||
    apart === undefined ||
    leads === undefined
  )
    return undefined;
  if (reached === undefined || all === undefined || quorum === undefined) return undefined;
  if (decided === undefined || refused === undefined || dropped === undefined) return undefined;
  return {
    from,
    until,
    together,
    apart,
    term,
    leader: leads,
    voters: { reached, all, quorum },
    decided,
    refused,
    dropped,
  };
}

function readIds(map: RmpMap, key: string): readonly AidText[] | undefined {
  const list = listField(map, key, LIMITS.splitNamesMax);
  const ids = list?.flatMap((value) => (value instanceof Uint8Array && value.length === 32 ? [aidText(value)] : []));
  return ids?.length === list?.length ? ids : undefined;
}

function readActions(map: RmpMap | undefined): PartitionActions | undefined {
  const count = map === undefined ? undefined : intField(map, 'n');
  const list = map === undefined ? undefined : listField(map, 'l', LIMITS.deedsMax);
  if (count === undefined || list === undefined) return undefined;
  const newest: PartitionAction[] = [];
  for (const value of list) {
    const [what, at, index] = listOf(value, 3) ?? [];
    const deed = { what: strOf(what, 32), at: intOf(at), index: index === null ? null : intOf(index) };
    if (deed.what === undefined || deed.at === undefined || deed.index === undefined) return undefined;
    newest.push({ what: deed.what, at: deed.at, index: deed.index });
  }
  return { count, newest };
}
