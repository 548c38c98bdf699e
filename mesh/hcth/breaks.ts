/**
 * The classes of faults in a peer's history, called breaks. All are authenticated: nothing that an on-path attacker can cause is a break, nor are bad
 * checksums, failed decryption, timeouts or wrong tokens. mesh/trust computes their cost from this table.
 */

/**
 * The class of a break, which is a proven irregularity in a peer's history. B0 (a lost connection) to B5 (equivocation)
 * rise in severity. PV is a protocol violation, SELF a false checkpoint, and SENT a confirmed quarantine.
 */
export type BreakClass = 'B0' | 'B1' | 'PV' | 'B2' | 'B3' | 'B4' | 'SELF' | 'B5' | 'SENT';

/** The state into which a break puts the trust in the peer. */
export type BreakStanding = 'unchanged' | 'frozen' | 'contested' | 'convicted';

/** The cost and consequences of a break class. */
export interface BreakRule {
  readonly class: BreakClass;
  /** The description shown to users. */
  readonly title: string;
  /** The amount added to the peer's trust debt D, in millionths. B1 and PV have further rules below. */
  readonly debtMicros: number;
  /** The share of the peer's earned trust credit that remains after the break, in tenths. */
  readonly historyTenths: number;
  readonly standing: BreakStanding;
  /** Whether a voter loses its vote until it is admitted again. */
  readonly losesVote: boolean;
  /** Whether the connection to the peer is closed. */
  readonly closes: boolean;
}

export const BREAK_RULES: Readonly<Record<BreakClass, BreakRule>> = {
  B0: {
    class: 'B0',
    title: 'a connection was lost',
    debtMicros: 0,
    historyTenths: 10,
    standing: 'unchanged',
    losesVote: false,
    closes: false,
  },
  B1: {
    class: 'B1',
    title: 'it restarted and declared what it lost',
    debtMicros: 50_000,
    historyTenths: 10,
    standing: 'unchanged',
    losesVote: false,
    closes: false,
  },
  PV: {
    class: 'PV',
    title: 'it broke the protocol inside a verified frame',
    debtMicros: 100_000,
    historyTenths: 10,
    standing: 'unchanged',
    losesVote: false,
    closes: true,
  },
  B2: {
    class: 'B2',
    title: 'its disk was rolled back',
    debtMicros: 350_000,
    historyTenths: 7,
    standing: 'unchanged',
    losesVote: true,
    closes: true,
  },
  B3: {
    class: 'B3',
    title: 'it used an incarnation twice',
    debtMicros: 700_000,
    historyTenths: 5,
    standing: 'frozen',
    losesVote: true,
    closes: true,
  },
  B4: {
    class: 'B4',
    title: 'two machines use this identity',
    debtMicros: 0,
    historyTenths: 10,
    standing: 'contested',
    losesVote: true,
    closes: false,
  },
  SELF: {
    class: 'SELF',
    title: 'it signed something else than it sent',
    debtMicros: 700_000,
    historyTenths: 5,
    standing: 'unchanged',
    losesVote: false,
    closes: true,
  },
  B5: {
    class: 'B5',
    title: 'it signed two different things for one place in its history',
    debtMicros: 0,
    historyTenths: 10,
    standing: 'convicted',
    losesVote: true,
    closes: true,
  },
  SENT: {
    class: 'SENT',
    title: 'a quorum confirmed its quarantine',
    debtMicros: 500_000,
    historyTenths: 10,
    standing: 'unchanged',
    losesVote: false,
    closes: false,
  },
};

/** All classes in the order of the table. */
export const BREAK_CLASSES: readonly BreakClass[] = ['B0', 'B1', 'PV', 'B2', 'B3', 'B4', 'SELF', 'B5', 'SENT'];

/**
 * The length of the window within which B1 and PV breaks are counted together. The first such break opens the window.
 */
export const BREAK_WINDOW_MS = 86_400_000;
/** The most trust debt, in millionths, from declared losses (B1) in one window. */
export const DECLARED_LOSS_DEBT_MICROS_MAX = 300_000;
/**
 * The most trust debt, in millionths, from one protocol violation. Each violation in a window costs twice the previous
 * one, up to this limit.
 */
export const VIOLATION_DEBT_MICROS_MAX = 1_600_000;

/** Debt of the k-th protocol violation in a window (k from 1): 0.10 × 2^(k−1), at most 1.6. */
export function violationDebtMicros(k: number): number {
  return Math.min(VIOLATION_DEBT_MICROS_MAX, BREAK_RULES.PV.debtMicros * 2 ** Math.min(k - 1, 10));
}
