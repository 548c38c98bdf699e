/** Judges obligations by their evidence, and reports those that no problem explains. Pure. */
import {
  type Check,
  type ListedObligation,
  type Located,
  OBLIGATION_WORDS,
} from '#agent/features/cluster/status/public/verdict.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { fact, type Obligation } from '#agent/platform/health/obligation.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/** The greatest age at which evidence still confirms an obligation. */
const EVIDENCE_MS_MAX = 40 * SECOND;
/** An obligation may be unmet this long before it is listed as a problem. */
const QUIET_MS = 30 * SECOND;
const CODES = { pending: 'OBLIGATION_PENDING', unknown: 'OBLIGATION_UNKNOWN', failed: 'OBLIGATION_OVERDUE' } as const;

type State = ListedObligation['state'];

export interface Assessed extends Obligation {
  /** The obligation's state, or undefined if another node is responsible for confirming it. */
  readonly state: State | undefined;
  /** The time since this node last saw the obligation met, or else since it first saw the obligation. */
  readonly unmetMs: Millis;
}

export const factOf = ({ kind, subject }: Obligation): string => fact(kind, subject);

/** Whether a problem only reports an unmet obligation, without its cause. */
export const isVague = ({ code }: Problem): boolean => Object.values<string>(CODES).includes(code);

export class ObligationTracker {
  /**
   * The monotonic time at which each obligation was last met or first seen, keyed by its fact and the confirming node.
   */
  #metAt = new Map<string, Millis>();

  /** Returns each obligation with its state and for how long it has been unmet. Call it every few seconds. */
  assess(obligations: readonly Obligation[], self: string, now: Millis): readonly Assessed[] {
    const earlier = this.#metAt;
    this.#metAt = new Map();
    return obligations.map((obligation) => {
      const { witness = self, evidence } = obligation;
      const key = `${factOf(obligation)} ${witness}`;
      const isOwn = witness === self;
      const metAt = isOwn && evidence?.state === 'met' ? now - evidence.ageMs : (earlier.get(key) ?? now);
      this.#metAt.set(key, metAt);
      return { ...obligation, state: isOwn ? stateOf(obligation, now - metAt) : undefined, unmetMs: now - metAt };
    });
  }
}

function stateOf({ evidence }: Obligation, unmetMs: Millis): State {
  if (evidence === undefined) return 'unknown';
  if (evidence.state === 'met') return evidence.ageMs <= EVIDENCE_MS_MAX ? 'met' : 'unknown';
  return unmetMs < evidence.limitMs ? 'pending' : 'failed';
}

/** Returns a problem, for this node's report, for each unmet obligation that none of `problems` explains. */
export function unexplained(assessed: readonly Assessed[], problems: readonly Problem[]): readonly Problem[] {
  const explained = new Set(problems.flatMap(({ explains = [] }) => explains));
  return assessed.flatMap((obligation) => {
    const { state = 'met', unmetMs } = obligation;
    const isQuiet = state !== 'failed' && unmetMs < QUIET_MS;
    return state === 'met' || isQuiet || explained.has(factOf(obligation)) ? [] : [problemOf(obligation, state)];
  });
}

/**
 * Returns problems for the obligations that `node` should confirm but leaves out of its report, although it has had
 * time to learn of them.
 */
export function unwitnessed(
  assessed: readonly Assessed[],
  node: NodeView,
  check: Check | undefined,
): readonly Problem[] {
  if (node.self || check === undefined || !('report' in check)) return [];
  const { witnessed, uptimeMs } = check.report;
  const awaited = assessed.filter((each) => each.witness === node.aid && witnessed?.[factOf(each)] === undefined);
  if (witnessed === undefined && awaited.length > 0) {
    const text = 'it does not confirm that its services work: it has too little trust to send a full report';
    return [
      { code: 'HEALTH_UNKNOWN', severity: 'notice', text, ...inTerminal(`Run \`robonet status\` on ${node.name}.`) },
    ];
  }
  return awaited
    .filter(({ unmetMs }) => Math.min(unmetMs, uptimeMs) - (check.ageMs ?? 0) >= QUIET_MS)
    .map((obligation) => problemOf({ ...obligation, evidence: undefined }, 'unknown'));
}

/** Returns every obligation with its state across the mesh. `checks` must hold only the nodes that are online. */
export function listObligations(
  assessed: readonly Assessed[],
  checks: ReadonlyMap<string, Check>,
  problems: readonly Located[],
): readonly ListedObligation[] {
  const failures = problems.filter(({ problem }) => problem.code === CODES.failed || !isVague(problem));
  const failed = new Set(failures.flatMap(({ problem }) => problem.explains ?? []));
  return assessed.map((obligation) => {
    const { kind, subject, service = null, witness = '' } = obligation;
    const check = checks.get(witness);
    const reported =
      check !== undefined && 'report' in check ? check.report.witnessed?.[factOf(obligation)] : undefined;
    const state = failed.has(factOf(obligation)) ? 'failed' : (obligation.state ?? reported ?? 'unknown');
    return { kind, subject, service, state };
  });
}

function problemOf(obligation: Obligation, state: keyof typeof CODES): Problem {
  const { kind, subject, service, evidence, dependsOn } = obligation;
  const words = OBLIGATION_WORDS[kind];
  const summary =
    evidence?.state === 'pending'
      ? `not ${words}${state === 'pending' ? ' yet' : ''}: ${evidence.reason}`
      : `not known to be ${words}: no recent check confirms it`;
  const isOutage = state === 'failed' && (kind === 'serving' || kind === 'storing');
  const severity = state === 'pending' ? 'notice' : 'warning';
  return {
    code: CODES[state],
    severity: isOutage ? 'critical' : severity,
    subject: factOf(obligation),
    text: `${subject} is ${summary}`,
    ...(service !== undefined && { service, summary }),
    trustsClock: kind === 'on-schedule' || kind === 'certified',
    explains: [factOf(obligation)],
    dependsOn,
    ...adviceFor(obligation, state),
  };
}

function adviceFor({ kind, service }: Obligation, state: State): Advice {
  if (state === 'unknown')
    return { ...advise`${inTerminal('Run `robonet doctor`.')} If it finds nothing, reboot the node.` };
  // The node that reports a reason works, and may only be a witness.
  if (service === undefined) return { next: 'Remove that cause.' };
  const show =
    kind === 'storing' || kind === 'copied'
      ? remedy('reads', `volume show ${service}`, ['volumes.list', { volume: service }])
      : remedy('reads', `service list ${service}`, ['services.list', { name: service }]);
  return state === 'pending' ? advise`Wait, or see ${show}.` : advise`See ${show}.`;
}
