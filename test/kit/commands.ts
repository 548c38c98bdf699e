/** A high-risk command as an agent would show it. */
import type { CommandView } from '#mesh/ledger/command-view.ts';

const attic = { aid: 'rn1aaaa', name: 'attic' };
const cellar = { aid: 'rn1bbbb', name: 'cellar' };

/** A drill on two nodes, asked at `attic`, with one of two approvals. */
export function commandOf(more: Partial<CommandView> = {}): CommandView {
  return {
    id: '3fa9c2d1'.padEnd(32, '0'),
    operation: 'drill',
    what: 'run a drill, which changes nothing: attic, cellar',
    risk: 'none',
    targets: [attic, cellar],
    members: 2,
    by: attic,
    reason: '',
    phase: 'open',
    since: 0,
    expiresAt: 600_000,
    needed: 2,
    given: 1,
    voters: 3,
    decisions: [{ ...attic, approves: true, person: true, why: 'asked here' }],
    outcomes: [],
    entries: { request: 7, decision: null },
    asksHere: null,
    operators: [],
    cancelledBy: null,
    waitingFor: null,
    ...more,
  };
}
