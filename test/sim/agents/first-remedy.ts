/** Takes the first remedy of a problem as an owner would, and checks that the problem ends and nothing unannounced is lost. */
import assert from 'node:assert/strict';
import { features } from '#agent/features.ts';
import { actionsFor } from '#agent/features/interfaces/ui/panels/problem-actions.ts';
import { newestCopyOf } from './advice.ts';
import { writesMissingFrom } from './app.ts';
import { now } from './os/time.ts';
import { press } from './page.ts';
import { ENDS_BY_DISMISSAL, firstRemedyOf, WITHOUT_BUTTON } from './remedy-tests.ts';
import type { World } from './world.ts';

export const END_MS = 180_000;
const ANNOUNCES_LOSS =
  /\blos[et]|\black|set aside|earlier contents are in snapshot|without its missing disk|Only a backup can bring/i;

const keyOf = ({ code, service, node }) => `${code} ${service} ${node}`;

export const problemsOf = async (world: World) => (await world.terminal()?.api('status.checked'))?.problems ?? [];

/** Presses the remedy's button, and returns what its dialog announced. */
export async function pressButton(world: World, remedy): Promise<string> {
  const [button] = actionsFor({}, remedy);
  assert(button !== undefined, `${remedy.command} has no button`);
  if (button.run === undefined) {
    const { method, input, isStream } = button;
    await world.terminal().inAgent(({ host }) => {
      const { api } = host.platformFor(features[0]);
      return isStream ? Array.fromAsync(api.stream(method, input)) : api.call(method, input);
    });
    return button.confirm ?? '';
  }
  const { steps, warnings } = await press(world, (api) => actionsFor(api, remedy)[0], {}, world.terminal());
  return [steps, ...warnings].join(' ');
}

function runCommand(world: World, { command, node }): Promise<string> {
  const machine = world.members.find(({ name }) => name === node) ?? world.terminal();
  return world.must(`${command.replace('robonet ', '')} --yes`, machine);
}

export async function followFirstRemedy(world: World, problem): Promise<void> {
  const remedy = firstRemedyOf(problem);
  const newest = world.apps.map((app) => newestCopyOf(world, app));
  world.history.note(`${problem.code}: ${remedy.command}`);
  // The check at the end decides whether the dialog has announced the return to older data.
  const rewind = { askedAt: now(), notBefore: -Infinity, notAfter: now(), isConfirmed: false };
  if (/^robonet (?:backup restore|volume recover) /.test(remedy.command))
    for (const app of world.apps) app.rewinds.add({ ...rewind });
  const needsCommand = actionsFor({}, remedy).length === 0 && WITHOUT_BUTTON.includes(problem.code);
  const announced = await (needsCommand ? runCommand : pressButton)(world, remedy);
  if (ENDS_BY_DISMISSAL.includes(problem.code)) await pressButton(world, problem.remedies.at(-1));
  const hasEnded = async () =>
    world.terminal() !== undefined && (await problemsOf(world)).every((each) => keyOf(each) !== keyOf(problem));
  assert(await world.until(hasEnded, END_MS, 2_000), `${remedy.command} does not end ${problem.code}`);
  for (const [index, app] of world.apps.entries()) {
    const kept = world.serves(app) ? app.head : newestCopyOf(world, app, newest[index]);
    if (writesMissingFrom(newest[index], kept).length === 0) continue;
    assert(remedy.effect === 'discards' && ANNOUNCES_LOSS.test(announced), `${app.name} lost writes: ${announced}`);
  }
  world.followedCodes.add(problem.code);
}

/** Waits until a problem with this code has a remedy, and follows the first one. */
export async function solve(world: World, code: string): Promise<void> {
  const find = async () => (await problemsOf(world)).find((each) => each.code === code && firstRemedyOf(each));
  assert(await world.until(find, 90_000, 2_000), `no ${code} has a remedy: ${JSON.stringify(await problemsOf(world))}`);
  await followFirstRemedy(world, await find());
}
