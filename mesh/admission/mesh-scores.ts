/**
 * Mesh-wide trust scores. Each voter commits its own signed scores, and the lower median over the current voters applies. Every node computes the same value,
 * and a minority of voters cannot move it outside the range of the honest ones.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { aidText, type AidText } from '#mesh/hcth/identity-text.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { verifyObject } from '#mesh/hcth/signed-object.ts';
import { ADMISSION_LIMITS as LIMITS } from './limits.ts';
import type { VoterKeys } from './membership-record.ts';
import type { Registry } from './registry.ts';
import { readScoreReport } from './score-report.ts';

/** Applies a voter's signed score report. Returns the new registry, or the reason why the report is rejected. */
export function applyScores(
  crypto: CryptoPort,
  registry: Registry,
  report: Uint8Array,
  at: Millis,
  voterKeys: VoterKeys,
): Registry | string {
  const read = readScoreReport(report);
  if (read === undefined || !bytesEqual(read.said.meshId, registry.mesh.id)) return 'the scores are malformed';
  const { object, said } = read;
  if (voterKeys(said.by)?.some((key) => verifyObject(crypto, key, LABELS.scores, object)) !== true)
    return 'the scores are not signed by a voter';
  const voter = aidText(said.by);
  const known = registry.scores.reports.get(voter);
  if (
    known !== undefined &&
    (said.incarnation < known.incarnation || (said.incarnation === known.incarnation && said.serial <= known.serial))
  )
    return 'the scores are old';
  const scores = new Map([...(known?.scores ?? [])].filter(([text]) => registry.members.has(text)));
  for (const { aid, score } of said.scores) if (registry.members.has(aidText(aid))) scores.set(aidText(aid), score);
  const reports = new Map([...registry.scores.reports].filter(([text]) => registry.members.get(text)?.voter === true));
  reports.set(voter, { incarnation: said.incarnation, serial: said.serial, scores });
  const fellAt = new Map([...registry.scores.fellAt].filter(([text]) => registry.members.has(text)));
  const next = { ...registry, scores: { reports, fellAt } };
  for (const { aid } of said.scores) {
    const text = aidText(aid);
    if ((meshScoreOf(next, text) ?? 0) + LIMITS.scoreStep <= (meshScoreOf(registry, text) ?? 0)) fellAt.set(text, at);
  }
  return next;
}

/**
 * Returns a member's mesh-wide score: the lower median of the current voters' scores for it, without its score for
 * itself. Null if no voter has scored it.
 */
export function meshScoreOf(registry: Registry, member: AidText): number | null {
  const said: number[] = [];
  for (const [voter, { scores }] of registry.scores.reports) {
    const score = scores.get(member);
    if (voter !== member && score !== undefined && registry.members.get(voter)?.voter === true) said.push(score);
  }
  return said.sort((a, b) => a - b)[Math.floor((said.length - 1) / 2)] ?? null;
}
