/** The tiers that run in a sandbox. Tier 0 is the agent's built-in features. */
import { SECOND } from '#core/time/time.ts';

const MIB = 1024 * 1024;

export const TIER_NAMES = ['built-in', 'trusted', 'standard', 'experimental', 'raw script'] as const;

export const TIERS = {
  1: { memoryBytes: 256 * MIB, cpuPercent: 50, tasks: 64, scratchBytes: 64 * MIB, graceMs: 10 * SECOND },
  2: { memoryBytes: 64 * MIB, cpuPercent: 25, tasks: 16, scratchBytes: 16 * MIB, graceMs: 2 * SECOND },
  3: { memoryBytes: 64 * MIB, cpuPercent: 10, tasks: 8, scratchBytes: 16 * MIB, graceMs: 0 },
  4: { memoryBytes: 64 * MIB, cpuPercent: 10, tasks: 8, scratchBytes: 0, graceMs: 0 },
} as const;

export type Tier = keyof typeof TIERS;

/** The skill through which a node that has opted in runs raw scripts. */
export const SCRIPT_SKILL = 'raw-script';

export function describeTier(tier: number): string {
  return `tier ${String(tier)} (${TIER_NAMES[tier] ?? 'unknown'})`;
}
