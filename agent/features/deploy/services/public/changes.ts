/** The changes of running services. */
import * as z from 'zod';
import { defineChange, methodChange, type Outcome, type Plan, type Runner } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { spreading, spreadingOf } from './operations.ts';
import type { SpreadMove } from './schemas.ts';
import { stopService, unconfirmedStopText } from './stop.ts';

/**
 * Returns the suffix for the plan step that removes a service: ', after approval' if that needs an approval, and
 * otherwise ''.
 */
export async function conditionOfStop(api: ApiCaller, name: string): Promise<string> {
  try {
    const { needsApproval } = await api.call('services.request-stop', { name, dryRun: true });
    return needsApproval ? ', after approval' : '';
  } catch (error) {
    // A manager may not request an approval, and needs none for the apps that it may stop.
    if (isFault(error, ERROR_CODE.operatorNotPermitted)) return '';
    throw error;
  }
}

/**
 * Stops a service and waits for it to end. Returns the nodes on which it may still run, and a message about them if
 * there are any.
 */
export async function stopAndWait(
  name: string,
  runner: Runner,
): Promise<{ unconfirmed: readonly string[]; skipped: string[] }> {
  const unconfirmed = await stopService(runner.api, name, runner, (request) =>
    runner.approved(request, { method: 'services.request-stop', input: { name } }),
  );
  return { unconfirmed, skipped: unconfirmed.length === 0 ? [] : [unconfirmedStopText(name, unconfirmed)] };
}

export const removeService = defineChange({
  name: 'services.stop',
  summary: 'Stop all replicas, and remove the service.',
  method: 'services.stop',
  input: z.strictObject({ name: z.string() }),
  isDirect: true,
  async plan({ name }, { api }) {
    const services = await api.call('services.list', { name });
    const nodes = services.flatMap(({ replicas }) => replicas.map(({ node }) => node));
    const where = nodes.length === 0 ? '' : ` and stop it on ${nodes.join(', ')}`;
    return { steps: [`remove ${name}${where}${await conditionOfStop(api, name)}`], resolved: null };
  },
  async run(_, context) {
    const { name } = context.input;
    const { unconfirmed, skipped } = await stopAndWait(name, context);
    return { message: `Removed ${name}.`, skipped, result: { name, unconfirmed } };
  },
});

export const dismissData = methodChange({
  method: 'services.dismiss',
  summary: 'Stop reporting the data that a service left on a node.',
  steps: ({ path }, { node }) => [`stop reporting ${path} on ${node}`],
  outcome: ({ path }, { name, node }) => ({
    message: `${path} stays on ${node}, and is no longer reported.`,
    result: { name, node, path },
  }),
});

interface Moved {
  readonly moves: SpreadMove[];
}

const describeMove = ({ name, from, to, needsCopy }: SpreadMove): string =>
  `${name} from ${from} to ${to}${needsCopy ? ', after copying its volumes there' : ''}`;

async function planMoves(api: ApiCaller, only?: { name: string; to: string }): Promise<Plan<readonly SpreadMove[]>> {
  const planned = await Array.fromAsync(api.stream('services.spread', { only, dryRun: true }));
  return {
    steps: planned.map((move) =>
      move.from === move.to ? `keep ${move.name} on ${move.to} from now on` : `move ${describeMove(move)}`,
    ),
    warnings: planned.flatMap(({ warnings = [] }) => warnings),
    resolved: planned,
  };
}

async function runMoves(planned: readonly SpreadMove[], { operate, output }: Runner): Promise<Outcome<Moved>> {
  const onData = (data: unknown): void => {
    const move = data as SpreadMove;
    if (move.state === 'moving' && move.from !== move.to) output.note(`Moving ${describeMove(move)}.`);
  };
  const hasMoved = (await operate(spreading, spreadingOf(planned), { onData })) as Record<string, boolean>;
  const moves = planned.filter(({ name }) => hasMoved[name]).map((move) => ({ ...move, state: 'moved' }) as const);
  return { message: moves.map(({ name, to }) => `${name} runs on ${to}.`).join(' '), result: { moves } };
}

export const spreadApps = defineChange({
  name: 'services.spread',
  summary: 'Move apps from crowded nodes to emptier ones. Each app that moves restarts.',
  method: 'services.spread',
  input: z.strictObject({}),
  plan: (_, { api }) => planMoves(api),
  async run(planned, runner): Promise<Outcome<Moved>> {
    if (planned.length > 0) return runMoves(planned, runner);
    return { message: 'No move of a healthy app would even out the nodes.', result: { moves: [] } };
  },
});

export const moveApp = defineChange({
  name: 'services.move',
  summary: 'Move a running app to another node. It restarts there.',
  method: 'services.spread',
  input: z.strictObject({ name: z.string(), to: z.string() }),
  plan: (only, { api }) => planMoves(api, only),
  async run(planned, runner): Promise<Outcome<Moved>> {
    if (planned.length > 0) return runMoves(planned, runner);
    return { message: `${runner.input.name} already runs on ${runner.input.to}.`, result: { moves: [] } };
  },
});
