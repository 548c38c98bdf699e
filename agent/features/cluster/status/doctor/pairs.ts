/** Names the pairs of online members that have no working link. */
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Check } from '#agent/features/cluster/status/public/verdict.ts';
import type { Finding } from './report.ts';

const NEXT = 'Allow the mesh port between them in firewalls and VPN rules. Then run `robonet doctor` on either.';

export function unreachedOf(members: readonly NodeView[]): string[] {
  const isUnreached = ({ self, liveness, link, access }: NodeView): boolean =>
    !self && liveness !== 'left' && link === 'failing' && access?.suspended !== 'quarantine';
  return members
    .filter(isUnreached)
    .map(({ aid }) => aid)
    .slice(0, 16);
}

export function pairFindings(members: readonly NodeView[], checks: ReadonlyMap<string, Check>): Finding[] {
  const nameOf = (id: string): string | undefined =>
    members.find(({ aid, self, liveness }) => aid === id && (self || liveness === 'up'))?.name;
  const pairs = [...checks].flatMap(([from, check]) =>
    ('report' in check ? (check.report.unreached ?? []) : []).map((to) => [nameOf(from), nameOf(to)]),
  );
  const subjects = new Set(
    pairs
      .filter((pair) => !pair.includes(undefined))
      .map((pair) => pair.sort((a = '', b = '') => a.localeCompare(b)).join(' and ')),
  );
  return [...subjects].map((subject) => ({
    check: 'pair',
    subject,
    level: 'warning',
    text: 'they are online, but cannot reach each other',
    next: NEXT,
  }));
}
