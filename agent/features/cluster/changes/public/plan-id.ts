import { hash } from 'node:crypto';
import type { Plan } from '#agent/platform/changes/change.ts';

/**
 * Returns a plan's ID: a hash that is equal for two plans that show the user the same steps, warnings, losses and
 * consequences.
 */
export function idOf(plan: Plan): string {
  const texts = plan.comparedBy ?? [plan.steps, plan.warnings ?? [], plan.skipped ?? []];
  const losses = (plan.losses ?? []).map(({ id }) => id);
  const consequences = (plan.consequences ?? []).map(({ kind, name, impact }) => [kind, name, impact]);
  return hash('sha256', JSON.stringify([texts, losses, consequences]));
}
