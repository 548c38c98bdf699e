/** What an action does to whatever depends on its nodes. The command, the button and a sentence all show this. */
import { effectsOf } from '#agent/features/cluster/changes/public/node-plan.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { type Consequence, mergedConsequences } from '#agent/platform/health/consequence.ts';

const WHOLE_MESH_OFF: Consequence = {
  kind: 'mesh',
  name: 'mesh',
  impact: 'stops',
  text: 'the whole mesh is off, with its apps, files and backups',
  next: 'Only somebody at the machines can switch them on again.',
};

export async function consequencesOfAction(
  api: ApiCaller,
  action: string,
  targets: readonly { readonly aid: string }[],
): Promise<readonly Consequence[]> {
  if (action !== 'reboot' && action !== 'shutdown') return [];
  const stops = targets.map(({ aid }) => ({ node: aid, change: 'stop', isReboot: action === 'reboot' }) as const);
  // Nodes reboot one at a time, but those that are shut down end up off together.
  if (action === 'reboot' || stops.length < 2) {
    const effects = await Promise.all(stops.map((stop) => effectsOf(api, [stop])));
    return mergedConsequences(effects.flatMap(({ consequences }) => consequences));
  }
  const [{ consequences }, { nodes }] = await Promise.all([effectsOf(api, stops), api.call('status', {})]);
  const online = nodes.filter(({ self, liveness }) => self || liveness === 'up');
  const isMeshLeft = online.some(({ aid }) => !stops.some(({ node }) => node === aid));
  return isMeshLeft
    ? consequences
    : [WHOLE_MESH_OFF, ...consequences.filter(({ kind }) => kind === 'app' || kind === 'replica')];
}
