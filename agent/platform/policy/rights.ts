/** Words a protected resource as the right that a permit gives to it (docs/internals/authority.md#permits). Pure. */
import type { Right } from '#core/errors/lacking-rights.ts';
import type { Touch } from '../contract/effects.ts';

/**
 * Returns the right that lifts a touch, or undefined if no approval can. The approver reads these texts and each node
 * compares them, so they must name the resource. A `node` touch must have its node's name.
 */
export function rightOf(touch: Touch & { readonly kind: 'admin' | 'app' | 'node' }): Right | undefined {
  if (touch.kind === 'node') return { action: `${touch.action} of ${touch.node}` };
  if (touch.excludesPermits === true) return undefined;
  if (touch.kind === 'app') return touch.right ?? { action: withName(touch.action, touch.name) };
  if (touch.needs === 'key') return undefined;
  const { action, reason } = touch;
  return touch.right ?? { action: reason === undefined ? action : `${action} (${reason})` };
}

/** Replaces the pronoun in an action such as `move its volumes` or `start a copy of it` with the app's name. */
function withName(action: string, app: string): string {
  const [, before, owned] = /^(.*)\bits (.+)$/.exec(action) ?? [];
  if (owned !== undefined) return `${before ?? ''}the ${owned} of ${app}`;
  return /\bit\b/.test(action) ? action.replace(/\bit\b/, () => app) : `${action} in ${app}`;
}

export const isSameRight = (a: Right, b: Right): boolean => a.action === b.action && a.detail === b.detail;
