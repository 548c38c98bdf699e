/** Runs in a process of the simulator: every declared change, on the mesh and with the examples of `test/effects`. */
import { features } from '#agent/features.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { Example } from '../effects/example.ts';
import { inOrder, methods } from '../effects/methods.ts';
import { Scene } from '../effects/scene.ts';
import { LASTING_MACHINES, setUp } from '../effects/set-up.ts';
import { installStandIns } from '../effects/stand-ins.ts';
import { restoreApps } from '../effects/trial.ts';
import { contradictionsIn, unannouncedIn } from '../sim/agents/announcements.ts';
import { statusOn } from '../sim/agents/dependent-mesh.ts';
import { refusedCalls } from '../sim/agents/os/install.ts';
import { sleep } from '../sim/agents/os/time.ts';
import { press } from '../sim/agents/page.ts';
import type { Scenario, World } from '../sim/agents/world.ts';
import { EXAMPLES } from './examples.ts';

/** Longer for a plan with consequences, because a problem may have a grace period. */
const SETTLE_MS = { plain: 1_500, withConsequences: 45_000 };

const OFFLINE_GRACE_MS = 75_000;

/** The simulator runs no plugin, has no release key, and nothing listens at the ports of added names. */
const NOT_SIMULATED = ['PLUGIN_DISABLED', 'RELEASE_CHECK_FAILING', 'BACKEND_UNREACHABLE'];

const declared = (
  await Promise.all(
    features.map(async (feature) =>
      ((await feature.changes?.())?.changes ?? []).map((change) => ({ feature: feature.name, change })),
    ),
  )
).flat();

/** A change without an example of its own takes that of its method, as far as it has the same fields. */
function examplesOf({ name, method, input: schema }) {
  if (name in EXAMPLES)
    return [EXAMPLES[name]].flat().map((each) => (each instanceof Example ? each : new Example(each)));
  const [{ input, options, app }] = methods.find((each) => each.section === 'api' && each.name === method).examples;
  const isKnown = ([field]) => schema?.shape === undefined || field in schema.shape;
  const inputOf = async (scene) => Object.fromEntries(Object.entries(await resolve(input, scene, app)).filter(isKnown));
  return [new Example(inputOf, options, app)];
}

const resolve = async (given, scene, app) => (typeof given === 'function' ? given(scene, app) : given);

async function tryChange(scene: Scene, change, { input: given, options, app }: Example): Promise<string[]> {
  await scene.answerRequests('cancel');
  await restoreApps(scene);
  const machineCount = scene.world.machines.length;
  const reader = scene.machine('a');
  // `status` withholds this hint while a node is missing, and the set-up of an example may switch one off.
  const withheld = (await statusOn(reader)).problems.filter(({ code }) => code === 'SERVICES_UNEVEN');
  const input = await resolve(given, scene, app);
  const machine = scene.machine(await resolve(options.from ?? 'a', scene, app));
  await sleep(scene.world.machines.length > machineCount ? SETTLE_MS.withConsequences : SETTLE_MS.plain);
  const before = [...withheld, ...(await statusOn(reader)).problems];
  let plan;
  let page;
  try {
    plan = await scene.run('changes.plan', { change: change.name, input }, undefined, machine.name);
    page = await press(scene.world, (api) => changeAction(api, change, input, { label: change.name }), {}, machine);
  } catch (error) {
    const expected = await resolve(options.fails, scene, app);
    return expected?.test(error.message) ? [] : [`it failed: ${error.message}`];
  }
  await sleep(plan.consequences?.length > 0 ? SETTLE_MS.withConsequences : SETTLE_MS.plain);
  await scene.answerRequests('confirm');
  const after = (await statusOn(reader)).problems.filter(({ code }) => !NOT_SIMULATED.includes(code));
  await options.after?.(scene, app);
  const texts = { client: plan.lines.join('\n'), page: [page.steps, ...page.warnings].join('\n') };
  scene.world.history.detail(texts.client);
  scene.world.checkWording(
    [texts.client, ...after.map(({ text, plain }) => `${text}\n${plain?.headline ?? ''}`)].join('\n'),
  );
  const findings = Object.values(texts).map((text) => [
    ...contradictionsIn(text),
    ...unannouncedIn(text, before, after),
  ]);
  return findings.find(({ length }) => length > 0) ?? [];
}

async function tryChanges(world: World, selection: string): Promise<void> {
  const scene = new Scene(world, 3, methods);
  const removeStandIns = installStandIns(scene);
  await setUp(scene);
  world.faults.begin(world.machines);
  const chosen = declared.filter(({ feature }) => selection === 'all' || selection.split(',').includes(feature));
  const findings: string[] = [];
  for (const { method, example } of inOrder(chosen.map((each) => ({ ...each, examples: examplesOf(each.change) })))) {
    const { change } = method;
    world.history.note(change.name);
    const found = await tryChange(scene, change, example).catch((error) => [`its set-up failed: ${error.message}`]);
    findings.push(...found.map((finding) => `${change.name}: ${finding}`));
    for (const machine of world.machines.slice(LASTING_MACHINES).filter(({ isOn }) => isOn)) {
      await scene.switchOff(machine);
      await sleep(OFFLINE_GRACE_MS);
    }
    // The simulated machine has refused to start these programs, and the handlers have reported that.
    refusedCalls.length = 0;
  }
  removeStandIns();
  if (findings.length > 0) world.history.fail('plans', findings.join('\n'));
}

export const scenarios: Record<string, Scenario> = Object.fromEntries(
  ['all', ...features.map(({ name }) => name)].map((selection) => [selection, (world) => tryChanges(world, selection)]),
);
