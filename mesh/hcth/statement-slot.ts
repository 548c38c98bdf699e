/**
 * The slots that a statement occupies; two different statements in one slot convict. Every statement occupies its number, and a vote also its term. Only
 * statements of one incarnation are compared, because an honest voter whose card lost a vote may vote again in the next.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { Statement } from './statement-log.ts';
import { decodeVote } from './vote.ts';

/** Describes the slot that two statements of one incarnation share; undefined if there is none. */
export function sameStatementSlot(a: Statement, b: Statement): string | undefined {
  if (a.number === b.number) return `statement ${a.number}`;
  if (a.kind !== 'vote' || b.kind !== 'vote' || bytesEqual(a.body, b.body)) return undefined;
  const mine = decodeVote(a.body);
  const other = decodeVote(b.body);
  const isSame =
    mine !== undefined && other !== undefined && mine.term === other.term && bytesEqual(mine.mesh, other.mesh);
  return isSame ? `the vote of term ${mine.term}` : undefined;
}
