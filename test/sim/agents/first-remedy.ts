/** Takes the first remedy of a problem as an owner would, and checks that the problem ends and nothing unannounced is lost. */
import assert from 'node:assert/strict';
import { features } from '#agent/features.ts';
import { actionsFor } from '#agent/features/interfaces/ui/panels/problem-actions.ts';
import { newestCopyOf } from './advice.ts';
import { writesMissingFrom } from './app.ts';
import type { SimMachine } from './machine.ts';
import { now } from './os/time.ts';
import { press } from './page.ts';
import { ENDS_BY_DISMISSAL, firstRemedyOf, WITHOUT_BUTTON } from './remedy-tests.ts';
import type { World } from './world.ts';

export const END_MS = 180_000;
const ANNOUNCES_LOSS =
  /\blos[et]|\black|set aside|earlier contents are in snapshot|without its missing disk|Only a backup can bring/i;

const keyOf = ({ code, service, node }) => `${code} ${service} ${node}`;

export const problemsOf = async (world: World, reader = world.terminal()) =>
  (await reader?.api('status.checked'))?.problems ?? [];

/** Presses the remedy's button, and returns what its dialog announced. */
export async function pressButton(world: World, remedy, machine = world.terminal()): Promise<string> {
  const [button] = actionsFor({}, remedy);
  assert(button !== undefined, `${remedy.command} has no button`);
  // The page signs an answer with the admin's key, as this command does.
  if (button.run === undefined && button.method === 'answer')
    return world.must(`deny ${button.input.request}`, machine);
  if (button.run === undefined) {
    const { method, input, isStream } = button;
    await machine.inAgent(({ host }) => {
      const { api } = host.platformFor(features[0]);
      return isStream ? Array.fromAsync(api.stream(method, input)) : api.call(method, input);
    });
    return button.confirm ?? '';
  }
  const values = {};
  const withDefaults = async (api) => {
    const [action] = actionsFor(api, remedy);
    for (const { name, value } of (await action.form?.()) ?? []) if (value !== undefined) values[name] = value;
    return action;
  };
  const { steps, warnings } = await press(world, withDefaults, values, machine);
  return [steps, ...warnings].join(' ');
}

async function runCommand(world: World, { command, node }): Promise<string> {
  const machine = world.members.find(({ name }) => name === node) ?? world.terminal();
  const [, ...words] = command.match(/'[^']*'|\S+/g).map((word) => word.replaceAll("'", ''));
  if (words[0] !== 'voters') return world.must([...words, '--yes'], machine);
  const { id } = JSON.parse(await world.must([...words, '--dry-run', '--json'], machine));
  return world.must([...words, '--confirm', id], machine);
}

export async function followFirstRemedy(world: World, problem, reader?: SimMachine): Promise<void> {
  const remedy = firstRemedyOf(problem);
  const newest = world.apps.map((app) => newestCopyOf(world, app));
  world.history.note(`${problem.code}: ${remedy.command}`);
  // The check at the end decides whether the dialog has announced the return to older data.
  const rewind = { askedAt: now(), notBefore: -Infinity, notAfter: now(), isConfirmed: false };
  if (/^robonet (?:backup restore|volume recover) /.test(remedy.command))
    for (const app of world.apps) app.rewinds.add({ ...rewind });
  const needsCommand = actionsFor({}, remedy).length === 0 && WITHOUT_BUTTON.includes(problem.code);
  const announced = await (needsCommand ? runCommand : pressButton)(world, remedy, reader);
  if (ENDS_BY_DISMISSAL.includes(problem.code)) await pressButton(world, problem.remedies.at(-1));
  const hasEnded = async () => {
    const verdict = await (reader ?? world.terminal())?.api('status.checked');
    return verdict?.problems.every((each) => keyOf(each) !== keyOf(problem));
  };
  assert(await world.until(hasEnded, END_MS, 2_000), `${remedy.command} does not end ${problem.code}`);
  for (const [index, app] of world.apps.entries()) {
    const kept = world.serves(app) ? app.head : newestCopyOf(world, app, newest[index]);
    if (writesMissingFrom(newest[index], kept).length === 0) continue;
    assert(remedy.effect === 'discards' && ANNOUNCES_LOSS.test(announced), `${app.name} lost writes: ${announced}`);
  }
  world.followedCodes.add(problem.code);
}

/** Waits until a problem with this code has a remedy, and returns it. */
export async function awaitProblem(world: World, code: string, reader?: SimMachine) {
  const find = async () => (await problemsOf(world, reader)).find((each) => each.code === code && firstRemedyOf(each));
  const isFound = await world.until(find, 90_000, 2_000);
  assert(isFound, `no ${code} has a remedy: ${JSON.stringify(await problemsOf(world, reader))}`);
  return find();
}

/** Waits for a problem with this code on the reader's page, and follows its first remedy there. */
export async function solve(world: World, code: string, reader?: SimMachine): Promise<void> {
  await followFirstRemedy(world, await awaitProblem(world, code, reader), reader);
}

/** If the problem's advice begins with work at a machine, this resolves to the function that does that work. */
type Cause = () => Promise<unknown>;

/** Causes the problem of each code and solves it, one after another. */
export async function solveInTurn(world: World, causes: Readonly<Record<string, Cause>>): Promise<void> {
  for (const [code, cause] of Object.entries(causes)) await causeAndSolve(world, code, cause);
}

async function causeAndSolve(world: World, code: string, cause: Cause): Promise<void> {
  const removeCause = await cause();
  const problem = await awaitProblem(world, code);
  if (typeof removeCause === 'function') await removeCause();
  await followFirstRemedy(world, problem);
}
