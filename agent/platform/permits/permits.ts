/** `platform.permits`: lets an approval replace an admin's key for one command (docs/internals/authority.md#permits). */
import { createHmac, hash, randomBytes } from 'node:crypto';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Right } from '#core/errors/lacking-rights.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { canonicalJson } from '../codec/canonical-json.ts';
import { PERMITS_MAX, type Principal } from '../contract/principal.ts';
import type { Members } from '../peers/members.ts';
import { isSameRight } from '../policy/rights.ts';
import type { FeatureStore } from '../store/store.ts';
import { type Permit, permit, PERMIT_KEYS, PERMIT_LIMITS } from './permit.ts';

/** A command uses its ticket at once, so only the latest few are kept. */
const TICKETS_MAX = 64;

export interface ApiCall {
  readonly method: string;
  readonly input: unknown;
  /** Whether it is a read or a dry run. */
  readonly changesNothing: boolean;
}

/** A refused call for which its caller may request a permit. */
interface Refusal extends Pick<Permit, 'rights' | 'call'> {
  /** The call in the words of the timeline. */
  readonly reason: string;
}

/** Every node can read a permit's id, so the id must not reveal the ticket. */
const idOf = (ticket: string): string => hash('sha256', ticket).slice(0, 32);

export class Permits {
  readonly #records: FeatureStore<Permit>;
  readonly #members: Pick<Members, 'self'>;
  readonly #refusals = new Map<string, Refusal>();

  /** `store` has the keys of the approvals feature. */
  constructor(store: FeatureStore, members: Pick<Members, 'self'>) {
    this.#records = store.at(PERMIT_KEYS, permit);
    this.#members = members;
  }

  /** Whether a permit that applies to the running call gives the principal this right now. */
  grants({ permits = [], node }: Principal, right: Right): boolean {
    return permits.some((id) => this.#permitOf(id, node)?.rights.some((each) => isSameRight(each, right)));
  }

  /**
   * Returns the principal with the permits that apply to an API call: those of the call that it is part of, and those
   * of its tickets that cover this call.
   */
  forCall(principal: Principal, call: ApiCall): Principal {
    const { tickets = [], permits = [], node } = principal;
    const covering = tickets.filter((ticket) => {
      const bound = this.#permitOf(idOf(ticket), node)?.call;
      return bound !== undefined && (bound === null || call.changesNothing || bound === digestOf(call, ticket));
    });
    return { ...principal, permits: [...new Set([...permits, ...covering.map(idOf)])] };
  }

  /**
   * Brings this node's permits up to date, and throws without a quorum. A node that is behind could lack a new permit,
   * or still have an expired one.
   */
  async catchUp(): Promise<void> {
    await this.#records.list('', { limit: 1 });
  }

  /**
   * Returns the error to throw for a failed API call. If an approval could lift the refusal, and the caller may ask
   * for one, the error gets a ticket.
   */
  withTicket(error: unknown, by: Principal, call: ApiCall, reason: string): unknown {
    if (!isFault(error) || error.lacking === undefined || error.lacking.ticket !== undefined) return error;
    const mayAsk = by.kind === 'node' && by.role === 'local' && this.#members.self().access?.rights.work !== false;
    // Another node may refuse a right that was approved, if it cannot read the permit.
    const lacking = error.lacking.rights.filter((right) => !this.grants(by, right));
    const rights = permit.shape.rights.safeParse(lacking).data;
    if (!mayAsk || rights === undefined || (by.tickets?.length ?? 0) >= PERMITS_MAX) return error;
    const ticket = randomBytes(24).toString('base64url');
    const isComplete = lacking.every((right) => right.isComplete);
    const [oldest = ticket] = this.#refusals.keys();
    if (this.#refusals.size >= TICKETS_MAX) this.#refusals.delete(oldest);
    this.#refusals.set(ticket, {
      rights,
      call: isComplete ? null : digestOf(call, ticket),
      reason: isComplete ? '' : reason,
    });
    return new Fault(error, error.message, { losses: error.losses, lacking: { rights: lacking, ticket } });
  }

  /** Requests the permit for a ticket, with the `further` rights that its command will need. Returns the request's id. */
  async request(ticket: string, further: readonly Right[]): Promise<string> {
    const refusal = this.#refusals.get(ticket);
    if (refusal === undefined)
      throw new Fault(ERROR_CODE.invalidRequest, 'this ticket is unknown, or has been used', {
        next: 'Make the refused call again, and pass the ticket of its error.',
      });
    this.#refusals.delete(ticket);
    const added = further.filter((right) => !refusal.rights.some((each) => isSameRight(each, right)));
    const value = { node: this.#members.self().aid, rights: [...refusal.rights, ...added], call: refusal.call };
    const write = { kind: 'put', key: idOf(ticket), value, ttlMs: PERMIT_LIMITS.validityMs } as const;
    return (await this.#records.requestApproval({ writes: [write] }, shortened(refusal.reason))).request;
  }

  #permitOf(id: string, node: string): Permit | undefined {
    const [entry] = this.#records.local.list(id, { limit: 1 }).entries;
    return entry?.key === id && entry.value.node === node ? entry.value : undefined;
  }
}

/**
 * Identifies a call by its method and input. A dry run stands for the real call. The ticket is the key, so that the
 * digest reveals no password in the input.
 */
function digestOf({ method, input }: ApiCall, ticket: string): string {
  const fields: unknown = JSON.parse(JSON.stringify({ ...(input as object), dryRun: undefined }));
  return createHmac('sha256', ticket)
    .update(canonicalJson([method, fields]))
    .digest('base64url');
}

function shortened(reason: string): string {
  const { read } = new TextEncoder().encodeInto(reason, new Uint8Array(APPROVAL_LIMITS.reasonBytesMax));
  return reason.slice(0, read);
}
