/** Runs in a process of the simulator: the examples on one mesh. */
import { refusedCalls } from '../sim/agents/os/install.ts';
import type { Scenario, World } from '../sim/agents/world.ts';
import { inOrder, type Method, methods } from './methods.ts';
import { Scene } from './scene.ts';
import { LASTING_MACHINES, setUp } from './set-up.ts';
import { installStandIns } from './stand-ins.ts';
import { Trial } from './trial.ts';

/** CI tries these features with one voter, and the others with three. */
const WITH_ONE_VOTER = 'access approvals autoupdate config images ingress members objects secrets services ui'.split(
  ' ',
);

/** `sample`, `all`, or the name of a feature. */
function choose(selection: string, voters: number): Method[] {
  const isChosen = ({ feature }: Method): boolean =>
    selection === 'sample' ? WITH_ONE_VOTER.includes(feature) === (voters === 1) : [feature, 'all'].includes(selection);
  return methods.filter(isChosen);
}

/** Voters approve only ten requests an hour by themselves, and would then hide a request that they should have refused. */
async function isRateLimited(scene: Scene): Promise<boolean> {
  const { request } = await scene.runAsMember('drill', { nodes: ['a'] });
  await scene.until(() => scene.request(request).phase === 'done' || scene.request(request).asksHere !== null);
  return /in the last hour/.test(String(scene.request(request).asksHere));
}

async function tryExamples(world: World, voters: number, selection: string): Promise<void> {
  const scene = new Scene(world, voters, methods);
  const removeStandIns = installStandIns(scene);
  const callers = await setUp(scene);
  const examples = inOrder(choose(selection, voters));
  const findings: string[] = [];
  let calls = 0;
  for (const { method, example } of examples) {
    world.history.note(`${method.section} ${method.name}`);
    const trial = new Trial(scene, method, example, selection !== 'sample');
    await trial.run(callers[method.section], callers.admin);
    for (const machine of world.machines.slice(LASTING_MACHINES)) machine.powerCut();
    findings.push(...trial.findings);
    calls += trial.calls;
    // The simulated machine has refused to start these programs, and the handlers have reported that.
    refusedCalls.length = 0;
  }
  const doubt = await isRateLimited(scene).then((isLimited) => isLimited && 'they are rate limited', String);
  if (doubt !== false) findings.push(`b's refused requests prove nothing: ${doubt}`);
  removeStandIns();
  world.history.note(`${calls} calls of ${examples.length} examples`);
  if (findings.length > 0) world.history.fail('effects', findings.join('\n'));
}

export const scenarios: Record<string, Scenario> = {};
for (const voters of [1, 3])
  for (const selection of ['sample', 'all', ...new Set(methods.map(({ feature }) => feature))])
    scenarios[`${selection} with ${voters}`] = (world) => tryExamples(world, voters, selection);
