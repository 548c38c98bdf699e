/**
 * What one member says costs no other member anything: by itself, without a word of the owner, everybody honest is clear in
 * the eyes of everybody honest, and nobody calls itself contested.
 */
import { honestMachines, type MakeChecker } from './checker.ts';

export const liarsGainNothing: MakeChecker = (scene) => ({
  name: 'liars-gain-nothing',
  pending() {
    if (!scene.world.lineages.some(({ lying }) => lying)) return undefined;
    const honest = honestMachines(scene);
    for (const machine of honest) {
      const view = machine.run?.view;
      if (view?.state !== 'member') return `${machine.name} is ${view?.state ?? 'off'}: ${view?.stateReason ?? ''}`;
      for (const { lineage } of honest) {
        const node = view.nodes.find(({ aid }) => aid === lineage.text);
        if (node?.contest?.believed === true) return `${machine.name} takes ${lineage.name} for two machines`;
        if (node?.trust != null && node.trust.standing !== 'clear')
          return `${lineage.name} is ${node.trust.standing} to ${machine.name}`;
      }
    }
    return undefined;
  },
});
