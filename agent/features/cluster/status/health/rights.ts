/** Says who can take a next step that its reader cannot. Pure. */
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import type { ListedProblem } from '#agent/features/cluster/status/public/verdict.ts';
import type { Role } from '#agent/platform/contract/principal.ts';

export interface Reader {
  readonly role: Role;
  readonly actsAsAdmin: boolean;
  /** The name of the mesh's only voter, which needs no key. */
  readonly onlyVoter: string | undefined;
}

export function forReader(problem: ListedProblem, reader: Reader): ListedProblem {
  const hint = hintFor(problem, reader);
  return hint === undefined ? problem : { ...problem, ...advise`${problem} ${hint}` };
}

function hintFor(
  { remedies = [] }: ListedProblem,
  { role, actsAsAdmin, onlyVoter }: Reader,
): Advice | string | undefined {
  const roles = remedies.map((remedy) => remedy.role);
  const needsKey = roles.includes('admin-key');
  if (role === 'viewer' || role === 'user') {
    if (needsKey || roles.includes('admin')) return inTerminal('In a terminal, that takes an admin.');
    return role === 'viewer' && roles.includes('user') ? 'A viewer may not do that.' : undefined;
  }
  if (!needsKey || actsAsAdmin) return undefined;
  return onlyVoter === undefined
    ? "Do that where an admin's key is, as on the computer that created the mesh."
    : `Do that on ${onlyVoter}, or where an admin's key is.`;
}
