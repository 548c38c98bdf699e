/** Problems of whole agents. Each notes what the page asked its node, so that a browser outside the simulator can show it. */
import { features } from '#agent/features.ts';
import { Pages } from '#agent/features/interfaces/ui/pages.ts';
import { START_PANEL } from '#agent/features/interfaces/ui/panels/protocol.ts';
import type { Scenario } from '../world.ts';
import { adminSession, keyOf, RECORDING } from './recording.ts';
import { TROUBLES } from './troubles.ts';

async function record(world, machine = world.terminal()) {
  const { out } = await world.robonet('status', machine);
  const responses = {};
  const session = adminSession(async (method, input) => {
    responses[keyOf(method, input)] = await machine.api(method, input);
    return responses[keyOf(method, input)];
  });
  const pages = await Pages.load(session, features);
  const { signal } = new AbortController();
  await pages.render({ panel: START_PANEL }, signal);
  const { problems } = await machine.api('status.checked');
  for (const { service } of problems.filter(({ code }) => code === 'SERVICE_UPDATE_FAILED')) {
    const route = { panel: START_PANEL, item: service };
    const { blocks } = await pages.render(route, signal);
    for (const { id } of blocks.flatMap(({ notices = [] }) => notices).flatMap(({ actions }) => actions))
      await (await pages.findAction({ route, id }, signal)).preview({});
  }
  const { alerts } = await machine.api('alerts.list');
  world.history.note(RECORDING + JSON.stringify({ responses, terminal: out, alerts }));
}

export const scenarios: Record<string, Scenario> = Object.fromEntries(
  Object.entries(TROUBLES).map(([name, cause]) => [name, (world) => cause(world).then(() => record(world))]),
);
