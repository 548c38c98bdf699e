/** The immutable state of all requests, identical on every node that has applied the same entries (apply.ts), with its digest and queries. */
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

/**
 * The phase of a request: `open` awaits approval, `certified` is approved and may run, and the other phases are final.
 */
export type Phase = 'open' | 'certified' | 'vetoed' | 'expired' | 'done' | 'stopped';

/** The signer of a request's confirmation or cancellation, with the signature (endorsement.ts). */
export interface Signer {
  /** The operator's name at the time; null for the node that issued the request. */
  readonly operator: string | null;
  readonly key: Uint8Array;
  readonly signature: Uint8Array;
}

export interface RequestState {
  readonly request: ApprovalRequest;
  readonly order: Order;
  /** The log index of the request's entry. */
  readonly index: number;
  readonly at: Millis;
  readonly phase: Phase;
  /** The certificate or veto, with its log position; null if the voters have not decided. */
  readonly decided: {
    readonly set: DecisionSet;
    readonly term: number;
    readonly index: number;
    readonly at: Millis;
  } | null;
  /** The outcomes that targets have reported, by target, in order of arrival. */
  readonly outcomes: ReadonlyMap<AidText, Outcome>;
  readonly confirmations: readonly Signer[];
  readonly cancellation: Signer | null;
}

export interface Approvals {
  /** The requests by their hexadecimal id, in log order. */
  readonly requests: ReadonlyMap<string, RequestState>;
  /** Quorum overrides for commands and classes. */
  readonly quorums: ReadonlyMap<CommandName, number>;
  readonly operators: Operators;
  /** The highest `notAfterIndex` of a forgotten request; a request up to it may be a replay. 0 at mesh version 1. */
  readonly replayFloor: number;
  /** The index of the last applied entry. */
  readonly index: number;
}

/** The shortest id prefix that selects a request. */
const REQUEST_TEXT_MIN = 8;

/** The approval state before any log entry is applied. */
export const NO_APPROVALS: Approvals = {
  requests: new Map(),
  quorums: new Map(),
  operators: new Map(),
  replayFloor: 0,
  index: 0,
};

/**
 * The approvals that a command needs with this many voters; null if it cannot be approved. A single voter decides alone, except for irreversible commands that
 * nodes execute (ADR 0020).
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

/** The outcome that a target has reported, if any. */
export function outcomeOf(state: RequestState, target: Uint8Array): Outcome | undefined {
  return state.outcomes.get(aidText(target));
}

/** Finds a request by id prefix, preferring pending ones. Returns `several` if the prefix is ambiguous. */
export function findRequest(approvals: Approvals, typed: string): RequestState | 'several' | undefined {
  const wanted = typed.trim().toLowerCase();
  if (wanted.length < REQUEST_TEXT_MIN) return undefined;
  const found = [...approvals.requests].flatMap(([id, state]) => (id.startsWith(wanted) ? [state] : []));
  const waiting = found.filter(({ phase }) => phase === 'open');
  const [one, more] = waiting.length > 0 ? waiting : found;
  return more === undefined ? one : 'several';
}

/** Marks an approved request as stopped, because its change can no longer be applied. */
export function withoutEffect(approvals: Approvals, state: RequestState): Approvals {
  return {
    ...approvals,
    requests: new Map(approvals.requests).set(hex(state.request.id), { ...state, phase: 'stopped' }),
  };
}
