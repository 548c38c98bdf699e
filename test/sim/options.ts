/**
 * What kind of trace a seed is: every choice that is made once, drawn from the seed and printed with it.
 */
import { createRng, type Rng } from '#core/random/random.ts';
import type { Millis } from '#core/time/time.ts';
import type { TimingProfile } from '#mesh/consensus/config/timing.ts';
import { NODES_MAX } from './founding.ts';

/** Classes that a seed draws first; the order is part of what a seed means. */
const FIRST = ['power-cut', 'restore', 'clone', 'ram-fork', 'partition', 'mixed'] as const;
/** Classes that take some of the seeds away from those. */
const LATER = ['rotation', 'drift'] as const;
/** Part of the seeds that they take. */
const LATER_SHARE = 0.25;
/** Classes that take some away from all others. */
const NEWEST = ['liar', 'voters'] as const;
const NEWEST_SHARE = 0.2;
/** Part of the traces with the times of a laboratory. The others have those of a home: its heartbeats are a fifth as many. */
const FAST_SHARE = 0.1;

/** Classes of traces: what is done to the machines. */
export const PROFILES = [...FIRST, ...LATER, ...NEWEST] as const;
export type Profile = (typeof PROFILES)[number];

export interface TraceOptions {
  readonly seed: string;
  readonly profile: Profile;
  readonly nodes: number;
  readonly steps: number;
  readonly latencyMs: Millis;
  /** Everything that is sent is late by a time of its own. */
  readonly jitter: boolean;
  /** A machine that is switched on hears at once where the others are, as with mDNS; or it has to remember. */
  readonly hints: boolean;
  /** How many of the machines vote, the first ones; one is the founder alone. */
  readonly voters: number;
  /** Times that consensus goes by. */
  readonly timing: TimingProfile;
  /** Machines that are restored, cloned or forked: their numbers. */
  readonly victims: readonly number[];
}

/** What a caller may choose in the place of the seed. */
export interface Chosen {
  readonly profile?: Profile | undefined;
  readonly nodes?: number | undefined;
  /** Fewer steps are the beginning of the same trace, healed sooner. */
  readonly steps?: number | undefined;
  readonly jitter?: boolean;
}

/** Draw the options of a seed. What the caller has chosen is not drawn, and changes nothing else. */
export function drawOptions(seed: string, chosen: Chosen = {}): TraceOptions {
  const rng = createRng(`options/${seed}`);
  const first = FIRST[Math.floor(rng.next() * FIRST.length)] ?? 'mixed';
  const nodes = drawNodes(rng);
  const steps = 20 + Math.floor(rng.next() * 21) + Math.floor(rng.next() * 21);
  const latencyMs = [1, 1, 1, 5, 40][Math.floor(rng.next() * 5)] ?? 1;
  const hints = rng.next() < 0.7;
  const profile = chosen.profile ?? newestClass(seed) ?? laterClass(seed) ?? first;
  const voters = profile === 'voters' ? 3 : 1;
  const count = Math.max(voters, chosen.nodes ?? nodes);
  const victims = [Math.floor(rng.next() * count), Math.floor(rng.next() * count)];
  return {
    seed,
    profile,
    nodes: count,
    steps: chosen.steps ?? steps,
    latencyMs,
    jitter: chosen.jitter ?? false,
    hints,
    voters,
    timing: createRng(`timing/${seed}`).next() < FAST_SHARE ? 'lan' : 'sdcard',
    // Of three voters one may lose its memory (C-22).
    victims: voters > 1 || rng.next() < 0.8 ? victims.slice(0, 1) : [...new Set(victims)],
  };
}

/** The later class that a seed belongs to, if any; by other dice, so that the traces of the first ones stay what they were. */
function laterClass(seed: string): Profile | undefined {
  const dice = createRng(`class/${seed}`).next() / LATER_SHARE;
  return LATER[Math.floor(dice * LATER.length)];
}

function newestClass(seed: string): Profile | undefined {
  const dice = createRng(`newest class/${seed}`).next() / NEWEST_SHARE;
  return NEWEST[Math.floor(dice * NEWEST.length)];
}

/** Most by which a clock of the class "drift" runs fast or slow: some hundred times what a bad crystal does, so that minutes show what months would. */
const DRIFT_MAX = 0.03;

/** How fast the monotonic clock of a machine runs. */
export function clockRate({ seed, profile }: TraceOptions, machine: number): number {
  return profile === 'drift' ? 1 + (2 * createRng(`rate/${seed}/${machine}`).next() - 1) * DRIFT_MAX : 1;
}

/** Three is where everything happens; the larger ones cost the square. */
function drawNodes(rng: Rng): number {
  const dice = rng.next();
  return Math.min(NODES_MAX, dice < 0.8 ? 3 : dice < 0.94 ? 4 : dice < 0.98 ? 5 : 6);
}
