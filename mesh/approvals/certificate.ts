/**
 * Verifies that a command is approved, from the evidence alone. Each executor does so itself, and an audit can repeat it offline. The first failing check gives
 * the reason.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { type Aid, aidText, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { operationOf, takesPerson } from './catalogue.ts';
import { type Decision, type DecisionSet, verifyDecision } from './decision.ts';
import { type Electorate, voterOf } from './electorate.ts';
import { APPROVAL_LIMITS as LIMITS } from './limits.ts';
import { type ApprovalRequest, isOrderOf, type Order, verifyRequest } from './request.ts';

/** Everything that is needed to verify that a high-risk command was approved. */
export interface CertificateEvidence {
  readonly crypto: CryptoPort;
  readonly request: ApprovalRequest;
  /** The order that the verifier is about to execute. */
  readonly order: Order;
  readonly certificate: DecisionSet;
  /** The voters and member keys as of the certificate's log entry. */
  readonly electorate: Electorate;
  /** The approvals needed (M); null if this mesh cannot approve anything. */
  readonly needed: number | null;
  /** The wall time in the request's log entry. */
  readonly requestedAt: Millis;
  /** The index of the certificate's log entry. `at` is that entry's wall time. */
  readonly index: number;
  readonly at: Millis;
}

/** Why a command is not approved. */
export type CertificateRefusal =
  | 'one-voter'
  | 'other-mesh'
  | 'order-changed'
  | 'not-asked'
  | 'other-request'
  | 'expired'
  | 'not-an-approval'
  | 'not-a-voter'
  | 'no-say'
  | 'named-twice'
  | 'bad-signature'
  | 'low-score'
  | 'too-few'
  | 'no-person';

export type CertificateVerdict =
  | { readonly kind: 'approved' }
  | { readonly kind: 'refused'; readonly code: CertificateRefusal; readonly why: string };

export interface CertificateCheck {
  /** The rule's id in docs/internals/protocols/approvals.md. */
  readonly rule: string;
  readonly code: CertificateRefusal;
  readonly fault: (evidence: CertificateEvidence) => string | undefined;
}

/** Runs a check on each approval, and names the voter of the one that fails. */
function each(
  fault: (decision: Decision, evidence: CertificateEvidence) => string | false | undefined,
): (evidence: CertificateEvidence) => string | undefined {
  return (evidence) => {
    for (const decision of evidence.certificate.decisions) {
      const why = fault(decision, evidence);
      if (why !== undefined && why !== false) return `the approval of ${fingerprintOf(decision.voter)} ${why}`;
    }
    return undefined;
  };
}

/** The checks that a certificate must pass, in evaluation order: cheapest first. */
export const CERTIFICATE_CHECKS: readonly CertificateCheck[] = [
  {
    rule: 'Q-4',
    code: 'one-voter',
    fault: ({ needed, electorate }) =>
      needed === null
        ? `an irreversible command needs two voters, and the mesh has ${electorate.voters.length} voter${electorate.voters.length === 1 ? '' : 's'}`
        : undefined,
  },
  {
    rule: 'Q-1',
    code: 'other-mesh',
    fault: ({ request, electorate }) =>
      bytesEqual(request.meshId, electorate.meshId) ? undefined : 'the request belongs to another mesh',
  },
  {
    rule: 'Q-2',
    code: 'order-changed',
    fault: ({ crypto, request, order }) =>
      isOrderOf(crypto, request, order) ? undefined : 'command, arguments or targets are not those that were approved',
  },
  {
    rule: 'Q-2',
    code: 'other-request',
    fault: ({ request, certificate }) =>
      bytesEqual(certificate.digest, request.digest) &&
      certificate.decisions.every(({ digest, id }) => bytesEqual(digest, request.digest) && bytesEqual(id, request.id))
        ? undefined
        : 'an approval is for another request',
  },
  {
    rule: 'Q-7',
    code: 'expired',
    fault: ({ request, index, at, requestedAt }) => {
      if (index > request.notAfterIndex)
        return `the certificate is entry ${index}; entry ${request.notAfterIndex} was the last that it could be`;
      const late = at - requestedAt - LIMITS.validityMs;
      return late > 0 ? `the certificate came ${Math.ceil(late / 1_000)} s too late` : undefined;
    },
  },
  { rule: 'Q-3', code: 'not-an-approval', fault: each(({ approves }) => !approves && 'is a no') },
  {
    rule: 'Q-3',
    code: 'not-a-voter',
    fault: each(
      ({ voter }, { electorate }) =>
        voterOf(electorate, voter) === undefined && 'does not count: it is no voter (any more)',
    ),
  },
  {
    rule: 'Q-5',
    code: 'no-say',
    fault: each(
      ({ voter }, { order, electorate }) =>
        !hasSay(order, voter, electorate) && 'does not count: the command is against it',
    ),
  },
  {
    rule: 'Q-3',
    code: 'named-twice',
    fault: ({ certificate }) =>
      new Set(certificate.decisions.map(({ voter }) => aidText(voter))).size === certificate.decisions.length
        ? undefined
        : 'a voter is named twice',
  },
  {
    rule: 'Q-3',
    code: 'bad-signature',
    fault: each((decision, { crypto, electorate }) => {
      const voter = voterOf(electorate, decision.voter);
      return (voter === undefined || !verifyDecision(crypto, voter.signKey, decision)) && 'does not bear its signature';
    }),
  },
  {
    rule: 'Q-9',
    code: 'low-score',
    fault: each(({ voter }, { electorate }) => {
      const score = voterOf(electorate, voter)?.score ?? null;
      return (
        score !== null &&
        score < electorate.scoreMin &&
        `does not count: its score is ${score / 10_000}, ${electorate.scoreMin / 10_000} are needed`
      );
    }),
  },
  {
    rule: 'Q-3',
    code: 'too-few',
    fault: ({ request, certificate, needed }) => {
      const parties = partiesOf(request, certificate.decisions);
      return needed !== null && parties < needed ? `${parties} of ${needed} approvals` : undefined;
    },
  },
  {
    rule: 'Q-6',
    code: 'no-person',
    fault: ({ order, certificate, electorate }) =>
      takesPerson(operationOf(order.operation), electorate.voters.length) &&
      !certificate.decisions.some(({ person }) => person)
        ? 'no person is among those that approved'
        : undefined,
  },
  {
    rule: 'Q-1',
    code: 'not-asked',
    fault: ({ crypto, request, electorate }) =>
      verifyRequest(crypto, electorate.keyOf(request.initiator), request)
        ? undefined
        : `${fingerprintOf(request.initiator)} is not a member, or its signature on the request is invalid`,
  },
];

export function verifyCertificate(evidence: CertificateEvidence): CertificateVerdict {
  for (const { code, fault } of CERTIFICATE_CHECKS) {
    const why = fault(evidence);
    if (why !== undefined) return { kind: 'refused', code, why };
  }
  return { kind: 'approved' };
}

/** Counts the distinct voters behind the decisions. The request's initiator and its host node count as one. */
export function partiesOf(request: ApprovalRequest, decisions: readonly Decision[]): number {
  const asker = aidText(request.initiator);
  const host = aidText(request.host);
  return new Set(decisions.map(({ voter }) => aidText(voter)).map((text) => (text === host ? asker : text))).size;
}

/**
 * Whether a voter may vote on a command. A voter that the command acts against may not, unless the mesh has at most two
 * voters, because one voter could then remove the other alone.
 */
export function hasSay(order: Order, voter: Aid, { voters }: Pick<Electorate, 'voters'>): boolean {
  return (
    operationOf(order.operation)?.against !== true ||
    voters.length <= 2 ||
    !order.targets.some((target) => bytesEqual(target, voter))
  );
}
