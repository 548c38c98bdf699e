import type { Platform, Service, WireHandler } from '#agent/platform/feature.ts';
import { Actions } from './actions.ts';
import { order } from './order.ts';
import { OWN_ACTIONS } from './public/registry.ts';

export async function start({
  node,
  settings,
  stateDirectory,
  machine,
  use,
  workloads,
}: Platform): Promise<Service<'actions'>> {
  const actions = new Actions({
    mesh: node,
    stateDirectory,
    ports: machine,
    folders: settings.folders,
    ...(await use('files')),
  });
  const wire: Record<string, WireHandler> = { 'action.look': (body) => actions.answer(body) };
  for (const { operation, name } of OWN_ACTIONS) {
    wire[`turn.${operation}`] = (args, from) =>
      workloads.track({ kind: 'action', name }, actions.act(operation, args.slice(), false, from));
    wire[`turn.${operation}.after`] = (args, from) =>
      workloads.track({ kind: 'action', name }, actions.act(operation, args.slice(), true, from));
  }
  return {
    api: { act: (request) => order(node, actions, request) },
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
