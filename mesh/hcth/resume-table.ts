/**
 * The resume decision table: the first row that matches decides. R0, R1, R7 and R8 continue the link. The others end it, with a break class for the trust
 * history and a refusal code for the peer.
 */
import type { ResumeVerdict } from '#mesh/wire/message.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import type { BreakClass } from './breaks.ts';
import type { ResumeFacts } from './resume-facts.ts';

/**
 * The name of a row of the resume table. `new`: first contact. `probe`: the earlier session must be probed first.
 * `dial`: both ends dialled at once. R0 to R8 are the protocol's cases.
 */
export type ResumeCase = 'new' | 'probe' | 'dial' | 'R0' | 'R1' | 'R2' | 'R3' | 'R4' | 'R5' | 'R6' | 'R7' | 'R8';

/** The position from which the chain of frames received from the peer continues after a reconnect. */
export type ReceiveStart =
  /** The chain starts anew, from the newest checkpoint that both sides have. */
  | 'genesis'
  /**
   * The chain continues after the last frame received. If the peer is ahead, it first sends a VOID for the lost frames.
   */
  | 'received'
  /** The chain continues at the position that the peer claims, because there is no record to compare with. */
  | 'claimed';

export type ResumeAction =
  | { readonly kind: 'continue'; readonly verdict: ResumeVerdict; readonly receive: ReceiveStart }
  | { readonly kind: 'probe' }
  | {
      readonly kind: 'refuse';
      readonly code: RefusalCode;
      readonly show: 'nothing' | 'own-newer-signatures' | 'proof';
      readonly blame: 'nobody' | 'incumbent-too' | 'newcomer';
    };

/**
 * A row of the resume table: the facts that it matches, and the resulting break class and action. A fact matches if it
 * has any of the listed values; unlisted facts always match.
 */
export interface ResumeRow {
  readonly case: ResumeCase;
  readonly when: { readonly [Fact in keyof ResumeFacts]?: readonly ResumeFacts[Fact][] };
  readonly class: BreakClass;
  readonly action: ResumeAction;
  /** The description shown to users. */
  readonly meaning: string;
}

const stale = (code: RefusalCode): ResumeAction => ({
  kind: 'refuse',
  code,
  show: 'own-newer-signatures',
  blame: 'newcomer',
});

/**
 * The rules for a reconnecting peer. The first matching row decides, and the last rows match everything that is left.
 */
export const RESUME_TABLE: readonly ResumeRow[] = [
  {
    case: 'R5',
    when: { conflict: ['proven'] },
    class: 'B5',
    action: { kind: 'refuse', code: 'EQUIVOCATION', show: 'proof', blame: 'newcomer' },
    meaning: 'it signed two different things for one place in its history',
  },
  {
    case: 'dial',
    when: { earlier: ['simultaneous'], incarnation: ['unknown', 'same', 'newer'] },
    class: 'B0',
    action: { kind: 'refuse', code: 'DUP_CONN', show: 'nothing', blame: 'nobody' },
    meaning: 'both ends dialled at once',
  },
  {
    case: 'probe',
    when: { earlier: ['unprobed'] },
    class: 'B0',
    action: { kind: 'probe' },
    meaning: 'an earlier session of this identity is open; it is asked whether it lives',
  },
  {
    case: 'R4',
    when: { earlier: ['answers', 'simultaneous'] },
    class: 'B4',
    action: { kind: 'refuse', code: 'IDENTITY_CONTESTED', show: 'own-newer-signatures', blame: 'incumbent-too' },
    meaning: 'two machines hold this identity at the same time',
  },
  {
    case: 'R2',
    when: { incarnation: ['older'] },
    class: 'B2',
    action: stale('IDENTITY_STALE'),
    meaning: 'its disk was rolled back',
  },
  {
    case: 'R3',
    when: { incarnation: ['other-nonce'] },
    class: 'B3',
    action: stale('IDENTITY_STALE'),
    meaning: 'a restored copy used the same incarnation again',
  },
  {
    case: 'R7',
    when: { ourRecords: ['lost'] },
    class: 'B0',
    action: { kind: 'continue', verdict: 'fast-forward', receive: 'claimed' },
    meaning: 'we have lost our records of it, as our own signature shows',
  },
  {
    case: 'R0',
    when: { incarnation: ['same'], position: ['level', 'ahead'] },
    class: 'B0',
    action: { kind: 'continue', verdict: 'continue', receive: 'received' },
    meaning: 'the connection was lost',
  },
  {
    case: 'R6',
    when: { incarnation: ['same'], position: ['behind', 'head-differs'] },
    class: 'B3',
    action: stale('CHAIN_MISMATCH'),
    meaning: 'its memory was rolled back, or the two accounts of our history differ',
  },
  {
    case: 'R7',
    when: { incarnation: ['same'], position: ['incomparable'] },
    class: 'B0',
    action: { kind: 'continue', verdict: 'fast-forward', receive: 'claimed' },
    meaning: 'we know its incarnation but no longer how far it had come',
  },
  {
    case: 'R8',
    when: { incarnation: ['newer'], past: ['not-named'] },
    class: 'B2',
    action: { kind: 'continue', verdict: 'restart', receive: 'genesis' },
    meaning: 'its stored history has lost or changed the boot event that we hold',
  },
  {
    case: 'R1',
    when: { incarnation: ['newer'], tail: ['declared-lost'] },
    class: 'B1',
    action: { kind: 'continue', verdict: 'restart', receive: 'genesis' },
    meaning: 'it restarted and declared what it had not signed as lost',
  },
  {
    case: 'R1',
    when: { incarnation: ['newer'] },
    class: 'B0',
    action: { kind: 'continue', verdict: 'restart', receive: 'genesis' },
    meaning: 'it restarted cleanly',
  },
  {
    case: 'new',
    when: { incarnation: ['unknown'] },
    class: 'B0',
    action: { kind: 'continue', verdict: 'first-contact', receive: 'genesis' },
    meaning: 'first contact',
  },
];

/**
 * Returns the first row of the resume table that matches the facts. Some row always does; a test tries every
 * combination.
 */
export function findRow(facts: ResumeFacts): ResumeRow | undefined {
  return RESUME_TABLE.find((row) => rowFits(row, facts));
}

function rowFits(row: ResumeRow, facts: ResumeFacts): boolean {
  const { when } = row;
  return (
    (when.incarnation === undefined || when.incarnation.includes(facts.incarnation)) &&
    (when.position === undefined || when.position.includes(facts.position)) &&
    (when.earlier === undefined || when.earlier.includes(facts.earlier)) &&
    (when.conflict === undefined || when.conflict.includes(facts.conflict)) &&
    (when.ourRecords === undefined || when.ourRecords.includes(facts.ourRecords)) &&
    (when.tail === undefined || when.tail.includes(facts.tail)) &&
    (when.past === undefined || when.past.includes(facts.past))
  );
}
