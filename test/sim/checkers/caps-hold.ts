/**
 * Seven vote at most, and none of them is in quarantine (C-62).
 */
import type { MakeChecker } from './checker.ts';

const VOTERS_MAX = 7;

export const capsHold: MakeChecker = () => ({
  name: 'caps-hold',
  onView(machine, { mesh, nodes }) {
    if (mesh !== null && mesh.voters > VOTERS_MAX) return `${machine.name} counts ${mesh.voters} voters`;
    const held = nodes.find(({ voter, role }) => voter && role === 'quarantine');
    return held === undefined ? undefined : `${machine.name} has the voter ${held.name} in quarantine`;
  },
});
