/**
 * Where all requests stand, as the log says: a value, replaced and never changed, the same on every node that has applied
 * the same entries (apply.ts). Here are its shape, its digest and the questions that others ask of it.
 */
import { hex } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import type { Millis } from '#core/time/time.ts';
import { type AidText, aidText } from '#mesh/hcth/identity-text.ts';
import { type CommandName, operationOf } from './catalogue.ts';
import { type DecisionSet, encodeDecisions } from './decision.ts';
import type { Operators } from './operators.ts';
import { type Outcome, packOutcome } from './outcome.ts';
import { type ApprovalRequest, encodeRequestEntry, type Order } from './request.ts';
import { approvalsFor } from './quorum.ts';

/** `open` waits; `certified` may run; the others never will (again). */
export type Phase = 'open' | 'certified' | 'vetoed' | 'expired' | 'done' | 'stopped';

/** Who signed an endorsement (endorsement.ts). */
export interface Signer {
  /** The operator's name at the time; null for the node that issued the request. */
  readonly operator: string | null;
  readonly key: Uint8Array;
  readonly signature: Uint8Array;
}

/** One request. */
export interface RequestState {
  readonly request: ApprovalRequest;
  readonly order: Order;
  /** Of its entry. */
  readonly index: number;
  readonly at: Millis;
  readonly phase: Phase;
  /** The certificate, or the veto, with the place of its entry. */
  readonly decided: { readonly set: DecisionSet; readonly term: number; readonly index: number; readonly at: Millis } | null;
  /** By executor, in the order in which they came. */
  readonly outcomes: ReadonlyMap<AidText, Outcome>;
  readonly confirmations: readonly Signer[];
  readonly cancellation: Signer | null;
}

export interface Approvals {
  /** By id in hexadecimal, in the order of their entries. */
  readonly requests: ReadonlyMap<string, RequestState>;
  /** Commands, and classes of them, that ask for another number of approvals than the mesh's own. */
  readonly quorums: ReadonlyMap<CommandName, number>;
  readonly operators: Operators;
  /** The highest `notAfterIndex` of a forgotten request; a request up to it may be a replay. 0 at mesh version 1. */
  readonly replayFloor: number;
  /** Of the newest entry applied. */
  readonly index: number;
}

/** Digits of a number that are enough to name a request. */
const REQUEST_TEXT_MIN = 8;

/** A mesh in which nothing was asked yet. */
export const NO_APPROVALS: Approvals = { requests: new Map(), quorums: new Map(), operators: new Map(), replayFloor: 0, index: 0 };

/**
 * How many must approve a command among so many voters; null where nothing can be approved. One voter decides alone, but for
 * what machines could not undo (ADR 0020).
 */
export function neededFor(approvals: Approvals, order: Pick<Order, 'operation'>, voters: number): number | null {
  const { risk = 'none', runs = 'in-turn' } = operationOf(order.operation) ?? {};
  if (voters === 1) return runs === 'by-log' || risk !== 'irreversible' ? 1 : null;
  return approvalsFor(approvals.quorums.get(order.operation) ?? approvals.quorums.get(risk), voters);
}

/** Whether a request waits for approval or for a target. */
export function isPending({ phase }: Pick<RequestState, 'phase'>): boolean {
  return phase === 'open' || phase === 'certified';
}

/** Requests that still wait for approval. */
export function openRequests(approvals: Approvals): readonly RequestState[] {
  return [...approvals.requests.values()].filter(({ phase }) => phase === 'open');
}

/** The request with these approvals' digest. */
export function requestByDigest(approvals: Approvals, digest: Uint8Array): RequestState | undefined {
  const wanted = hex(digest);
  for (const state of approvals.requests.values()) if (hex(state.request.digest) === wanted) return state;
  return undefined;
}

/** SHA-256 over requests, certificates, outcomes and quorums. */
export function approvalsDigest(crypto: CryptoPort, approvals: Approvals): Uint8Array {
  return crypto.sha256(encodeApprovals(approvals));
}

/** The canonical encoding behind {@link approvalsDigest}. */
export function encodeApprovals(approvals: Approvals): Uint8Array {
  const writer = new RmpWriter(4_096);
  writer.arrayHead(4);
  writer.int(1);
  writer.int(approvals.index);
  const quorums = [...approvals.quorums].toSorted(([a], [b]) => (a < b ? -1 : 1));
  writer.arrayHead(quorums.length);
  for (const [operation, quorum] of quorums) {
    writer.arrayHead(2);
    writer.str(operation);
    writer.int(quorum);
  }
  writer.arrayHead(approvals.requests.size);
  for (const state of approvals.requests.values()) {
    writer.arrayHead(6);
    writer.bin(encodeRequestEntry(state));
    writer.int(state.index);
    writer.int(state.at);
    writer.str(state.phase);
    if (state.decided === null) writer.nil();
    else {
      writer.arrayHead(4);
      writer.bin(encodeDecisions(state.decided.set));
      writer.int(state.decided.term);
      writer.int(state.decided.index);
      writer.int(state.decided.at);
    }
    writer.arrayHead(state.outcomes.size);
    for (const outcome of state.outcomes.values()) writer.bin(packOutcome(outcome));
  }
  return writer.copy();
}

/** The outcome of a target, if it has told one. */
export function outcomeOf(state: RequestState, target: Uint8Array): Outcome | undefined {
  return state.outcomes.get(aidText(target));
}

/** The request that a person means by the beginning of its number, the waiting ones first; `several` where it fits more than one. */
export function findRequest(approvals: Approvals, typed: string): RequestState | 'several' | undefined {
  const wanted = typed.trim().toLowerCase();
  if (wanted.length < REQUEST_TEXT_MIN) return undefined;
  const found = [...approvals.requests].flatMap(([id, state]) => (id.startsWith(wanted) ? [state] : []));
  const waiting = found.filter(({ phase }) => phase === 'open');
  const [one, more] = waiting.length > 0 ? waiting : found;
  return more === undefined ? one : 'several';
}

/** Certified, but what it was to change had changed by itself meanwhile. */
export function withoutEffect(approvals: Approvals, state: RequestState): Approvals {
  return { ...approvals, requests: new Map(approvals.requests).set(hex(state.request.id), { ...state, phase: 'stopped' }) };
}
