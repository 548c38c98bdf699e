import type { Platform, Service, WireHandler } from '#agent/platform/feature.ts';
import { Actions } from './actions.ts';
import { awaitHolds, previewHolds, refuseHeldReboot } from './await-holds.ts';
import { order } from './order.ts';
import { OWN_ACTIONS } from './public/registry.ts';

export async function start(platform: Platform): Promise<Service<'actions'>> {
  const { node, settings, stateDirectory, machine, use, workloads } = platform;
  const actions = new Actions({
    mesh: node,
    stateDirectory,
    ports: machine,
    folders: settings.folders,
    previewHolds: (action) => previewHolds(platform, action),
    ...(await use('files')),
  });
  const wire: Record<string, WireHandler> = { 'action.look': (body) => actions.answer(body) };
  for (const action of OWN_ACTIONS) {
    const { operation, name } = action;
    wire[`turn.${operation}`] = (args, from) => {
      const words = args.slice();
      const acting = awaitHolds(platform, action).then(() => actions.act(operation, words, false, from));
      return workloads.track({ kind: 'action', name }, acting);
    };
    wire[`turn.${operation}.after`] = (args, from) =>
      workloads.track({ kind: 'action', name }, actions.act(operation, args.slice(), true, from));
  }
  return {
    api: { act: (request) => order(node, actions, request, (targets) => refuseHeldReboot(platform, targets)) },
    wire,
    provides: {
      reboot: (isResumed) =>
        workloads.track(
          { kind: 'action', name: 'reboot' },
          actions.perform('reboot', [], isResumed, node.ownStatus().self.aid),
        ),
    },
  };
}
