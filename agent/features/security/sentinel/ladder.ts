/**
 * Escalates and de-escalates a peer's stage (normal, alert, quarantine, disconnect) from one observer's own findings.
 * Pure.
 */
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import { type Finding, isAtLeast, type PeerRecord } from './model.ts';

type Ladder = PeerRecord['ladder'];

export function emptyLadder(): Ladder {
  return { stage: 'normal', finding: null, points: 0, quietWindows: 0, quarantines: 0 };
}

/** Updates a peer's escalation state in place with one window's finding, or null for a quiet window. */
export function advance(ladder: Ladder, finding: Finding | null, mayEscalate: boolean): void {
  // An advisory finding neither replaces nor prolongs a more serious finding.
  if (finding === null || (finding.rule === 'advisory' && pointsFor(ladder.finding) > 0)) {
    if (ladder.stage === 'normal') return;
    ladder.quietWindows += 1;
    if (windowsToRelease(ladder) <= 0) Object.assign(ladder, emptyLadder(), { quarantines: ladder.quarantines });
    return;
  }
  if (!isHeldForHarm(ladder)) ladder.finding = finding;
  ladder.quietWindows = 0;
  if (ladder.stage === 'normal') ladder.stage = 'alert';
  else if (mayEscalate && ladder.stage !== 'disconnect') ladder.points += pointsFor(finding);
  if (ladder.points < LIMITS.stagePoints) return;
  ladder.points = 0;
  if (ladder.stage === 'alert') ladder.quarantines += 1;
  ladder.stage = ladder.stage === 'alert' ? 'quarantine' : 'disconnect';
}

/**
 * Raises an alert, or above the fixed limit a quarantine, for a peer that has deleted or overwritten `seen` files of
 * other nodes. It applies at once, because such harm cannot wait for the next window.
 */
export function advanceForHarm(ladder: Ladder, seen: number): void {
  if (seen <= LIMITS.harmUsual) return;
  const stage = seen > LIMITS.harmMax ? 'quarantine' : 'alert';
  if (stage === 'alert' && isAtLeast(ladder.stage, 'quarantine')) return;
  ladder.finding = { measure: 'harm', rule: stage === 'alert' ? 'advisory' : 'hard', usualMax: LIMITS.harmUsual, seen };
  ladder.quietWindows = 0;
  if (isAtLeast(ladder.stage, stage)) return;
  if (stage === 'quarantine') ladder.quarantines += 1;
  Object.assign(ladder, { stage, points: 0 });
}

export function isHeldForHarm({ stage, finding }: Ladder): boolean {
  return finding?.measure === 'harm' && isAtLeast(stage, 'quarantine');
}

export function pointsFor(finding: Finding | null): number {
  if (finding === null || finding.rule === 'advisory') return 0;
  // Each violation closes the link for longer, so violations cannot occur in every window, and one finding is enough
  // for a stage.
  if (finding.measure === 'violations') return LIMITS.stagePoints;
  return finding.rule === 'hard' ? LIMITS.hardRulePoints : 1;
}

/**
 * Returns the number of windows until the next stage if the peer's behaviour continues, or null if that behaviour leads
 * no further.
 */
export function windowsToEscalation({ stage, finding, points }: Ladder): number | null {
  return stage === 'disconnect' || finding?.measure === 'harm' || pointsFor(finding) === 0
    ? null
    : Math.ceil((LIMITS.stagePoints - points) / pointsFor(finding));
}

/** Returns the number of quiet windows that remain until the peer is back to normal. */
export function windowsToRelease({ stage, quarantines, quietWindows }: Ladder): number {
  const doublings = quarantines - (stage === 'disconnect' ? 0 : 1);
  return (
    (stage === 'alert'
      ? LIMITS.alertWindows
      : Math.min(LIMITS.holdWindowsMax, LIMITS.quarantineWindows * 2 ** doublings)) - quietWindows
  );
}
