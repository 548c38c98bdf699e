/** Names the pairs of online members that have no direct link. */
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Check } from '#agent/features/cluster/status/public/verdict.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { Finding } from './report.ts';

const NEXT = 'Allow the mesh port between them in firewalls and VPN rules. Then run `robonet doctor` on either.';

/**
 * Returns the IDs of up to 16 nodes to which this node has no direct link. A relayed link counts as none, because it
 * ends with its relay. Remote devices are left out, since they are meant to be relayed.
 */
export function unreachedOf(members: readonly NodeView[]): string[] {
  if (members.some((member) => member.self && isRemote(member))) return [];
  const isUnreached = (member: NodeView): boolean => {
    const { self, liveness, link, via, access } = member;
    const lacksLink = link === 'failing' || via !== undefined;
    return !self && liveness !== 'left' && lacksLink && !isRemote(member) && access?.suspended !== 'quarantine';
  };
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
    text: 'they are online, but cannot reach each other directly',
    next: NEXT,
  }));
}
