/** Sentinel's decisions in words, for events, problems and commands. */
import type { ActivityKind } from '#agent/platform/contract/activity.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { windowsToEscalation, windowsToRelease } from './ladder.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import type { Finding, Notice, Stage } from './model.ts';
import type { Observer } from './observer.ts';
import type { PeerState, Safeguard } from './peer-state.ts';
import { canDisconnect, type Doubt } from './safeguards.ts';

const MEASURES: Readonly<Record<Finding['measure'], string>> = {
  messages: 'control messages in 5 s',
  methods: 'unknown methods in a minute',
  malformed: 'malformed requests in a minute',
  violations: 'protocol violations in 10 minutes',
  refused: 'refused calls in 5 s',
  ports: 'connections to closed ports in 5 s',
  harm: "deletions and overwrites of other nodes' objects in 10 minutes",
  sweep: 'refused requests in 10 minutes, with more on other nodes',
};

/** The wording for each kind of activity: what the peer did, and the unit in which it is counted. */
export const ACTIVITIES: Readonly<Record<ActivityKind, { readonly did: string; readonly unit: string }>> = {
  tasks: { did: 'started tasks', unit: 'tasks started' },
  files: { did: 'read files', unit: 'file reads' },
  deletions: { did: 'deleted objects', unit: 'objects deleted' },
  overwrites: { did: 'overwrote objects', unit: 'objects overwritten' },
  services: { did: 'changed services or their resources', unit: 'service and resource changes' },
  workflows: { did: 'changed workflows', unit: 'workflow changes' },
  'alert-rules': { did: 'changed alert rules', unit: 'alert rule changes' },
  secrets: { did: 'requested secrets', unit: 'secrets requested' },
  refusals: { did: 'had requests refused', unit: 'requests refused' },
};

/**
 * The kinds of activity that affect only the node that sees them. The other kinds change replicated data, so it does
 * not matter which nodes saw them.
 */
export const PER_NODE: ReadonlySet<ActivityKind> = new Set(['tasks', 'files', 'secrets', 'refusals']);

const STATES: Readonly<Record<Stage, string>> = {
  normal: 'is back to normal',
  alert: 'behaves unusually',
  quarantine: 'is quarantined',
  disconnect: 'is disconnected',
};

const SAFEGUARDS: Readonly<Record<Safeguard, string>> = {
  observe: 'the mode is observe-only',
  console: "that would cut off the operator's console",
  quorum: 'the remaining voters would be below quorum',
  voters: 'too many voters are quarantined already',
};

const DOUBTS: Readonly<Record<Doubt, string>> = {
  links: 'most links are slow or failing',
  suspects: 'several peers look unusual at once',
  stall: 'this node has stalled',
};

export function describeFinding({ measure, seen, usualMax }: Finding): string {
  return `${seen} ${MEASURES[measure]} (usual: 0 to ${usualMax})`;
}

export function describeNotice(name: string, { kind, cause }: Notice, observers: readonly string[]): string {
  if (cause === 'harm')
    return `${name} deleted or overwrote more than ${LIMITS.harmMax} objects that other nodes wrote`;
  const where = PER_NODE.has(kind)
    ? ` on ${observers.length === 1 ? observers.join() : `${observers.length} nodes`}`
    : '';
  return `${name} ${ACTIVITIES[kind].did}${where}; ${cause === 'first' ? 'it never has before' : `over ${LIMITS.volumeFactor} times as many as in any hour before`}`;
}

export function describeDoubt(doubt: Doubt): string {
  return `network or me, not them: ${DOUBTS[doubt]}, so this node escalates no alert`;
}

/**
 * Returns the finding behind a peer's stage: this node's own, or else another observer's. Null if the peer is normal.
 */
export function findingOf({ stage, record, testimonies }: PeerState): Finding | null {
  return stage === 'normal' ? null : (record.ladder.finding ?? [...testimonies.values()][0]?.report.finding ?? null);
}

export function describeState(peer: PeerState): string {
  return describeStage({ name: peer.sample.name, stage: peer.stage, finding: findingOf(peer) });
}

export function describeStage({
  name,
  stage,
  finding,
}: {
  readonly name: string;
  readonly stage: Stage;
  readonly finding: Finding | null;
}): string {
  return `${name} ${STATES[stage]}${finding === null ? '' : `: ${describeFinding(finding)}`}`;
}

export function describeNext(
  { sample, stage, withheld, record: { ladder } }: PeerState,
  { doubt, mesh }: Pick<Observer, 'doubt' | 'mesh'>,
): string {
  if (stage === 'normal') return 'nothing';
  if (withheld !== null) return `Sentinel will not quarantine it, because ${SAFEGUARDS[withheld]}`;
  if (stage !== 'alert' && (ladder.stage === 'normal' || ladder.stage === 'alert'))
    return 'release when the other observers withdraw their reports';
  const release = formatDuration(windowsToRelease(ladder) * LIMITS.windowMs);
  if (stage === 'disconnect') return `reconnect in ${release}`;
  const ifItStops = `back to normal in ${release} if it stops`;
  if (stage === 'alert' && ladder.finding?.measure === 'harm')
    return `quarantine above ${LIMITS.harmMax}; ${ifItStops}`;
  if (ladder.quietWindows >= LIMITS.pauseWindows) return `back to normal in ${release}, unless it is seen again`;
  if (stage === 'quarantine' && mesh !== null && !canDisconnect(mesh, sample.aid))
    return `${ifItStops}; the mesh has too few nodes to disconnect it`;
  if (doubt !== null) return `${describeDoubt(doubt)}; ${ifItStops}`;
  if (ladder.stage === 'disconnect') return `disconnect once a quorum agrees; ${ifItStops}`;
  const windows = windowsToEscalation(ladder);
  if (windows === null) return ifItStops;
  const countdown = `in ${formatDuration(windows * LIMITS.windowMs)} if it continues`;
  return `${stage === 'alert' ? `quarantine ${countdown}` : `disconnect ${countdown} and a quorum agrees`}; ${ifItStops}`;
}

export function undoCommand({ sample }: PeerState): string {
  return `robonet sentinel release ${sample.name}`;
}
