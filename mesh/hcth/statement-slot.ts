/**
 * Which place a statement fills, so that two different ones in it convict (slot keys). Every statement
 * fills its number; a vote also fills its term, whatever its number. Only statements of one life are compared: an honest
 * voter whose card lost a vote votes again in another one, and contradicts nobody.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { Statement } from './statement-log.ts';
import { decodeVote } from './vote.ts';

/** The common place of two statements of one incarnation, for people; `undefined` where they stand in different ones. */
export function sameStatementSlot(a: Statement, b: Statement): string | undefined {
  if (a.number === b.number) return `statement ${a.number}`;
  if (a.kind !== 'vote' || b.kind !== 'vote' || bytesEqual(a.body, b.body)) return undefined;
  const [mine, other] = [decodeVote(a.body), decodeVote(b.body)];
  const isSame = mine !== undefined && other !== undefined && mine.term === other.term && bytesEqual(mine.mesh, other.mesh);
  return isSame ? `the vote of term ${mine.term}` : undefined;
}
