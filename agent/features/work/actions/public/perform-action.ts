/** Describes a planned action in text, and runs it for any client. */
import { type Previewed, shortId } from '#agent/features/cluster/approvals/public/approval.ts';
import { reportingWaits } from '#agent/features/cluster/holds/public/report-waits.ts';
import type { Outcome, Runner } from '#agent/platform/changes/change.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { assert } from '#core/errors/assert.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { WHOLE_MESH } from '#mesh/approvals/rollout.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { ACTION_LIMITS as LIMITS } from './limits.ts';
import { actionOf } from './registry.ts';
import type { ActAnswer, ActRequest } from './request.ts';
import { doneRequests, packageRollout, rebootRollout } from './rollouts.ts';

const POLL_MS = 500;
/** How long a machine may stay online after reporting that it is shutting down. */
const GONE_MS_MAX = 2 * MINUTE;

type Wanted = Pick<ActRequest, 'action' | 'reason' | 'words'>;

/** The fields of the `--json` document `action`. */
export interface ActionResult {
  readonly action: string;
  readonly command: CommandView;
  readonly stays: readonly string[];
}

/** Describes the action as a phrase that can follow "would", such as "reboot attic-pi". */
export function summaryOf({ action, what, targets }: ActAnswer): string {
  const verbs: Readonly<Record<string, string>> = { reboot: 'reboot', shutdown: 'shut down' };
  return `${verbs[action] ?? `${what} on`} ${targets.map(({ name }) => name).join(', ')}`;
}

/** Returns the plan's steps as text: the action's summary, then each node's own preview. */
export function stepsOf(plan: ActAnswer): readonly string[] {
  return [summaryOf(plan), ...plan.targets.map(({ name, text }) => `run on ${name}: ${text}`)];
}

/** Returns the high-risk request that the action would make, in the form that `approvals.preview` takes. */
export function orderOf({ action, wholeMesh, targets }: ActAnswer, words: readonly string[]): Previewed {
  const operation = actionOf(action)?.operation;
  assert(operation !== undefined, 'the agent plans only known actions');
  return {
    kind: 'act',
    operation,
    words: wholeMesh === true ? [WHOLE_MESH] : words,
    targets: targets.map(({ aid }) => aid),
  };
}

/** Acts on exactly the nodes of the plan, and waits until all have finished. */
export async function performAction(wanted: Wanted, plan: ActAnswer, runner: Runner): Promise<Outcome<ActionResult>> {
  const { api } = runner;
  const { action, words, reason } = wanted;
  const rolledOut = await rollOut(wanted, plan, runner);
  if (rolledOut !== undefined) return outcomeOf({ action, command: rolledOut, stays: [] });
  const on = plan.targets.map(({ aid }) => aid);
  const { self } = await api.call('status', {});
  const input = { action, words, needs: '', on, reason, dryRun: false };
  // These calls ignore Ctrl-C, because cancelling the request needs the id that they return.
  const uninterrupted = { signal: new AbortController().signal };
  const ordered = await api.call('act', input, uninterrupted);
  const request = ordered.request ?? '';
  let command: CommandView | undefined;
  try {
    command = await api.call('request', { request }, uninterrupted);
    const done = runner.approved(request, { method: 'act', input }, LIMITS.patienceMs);
    await reportingWaits(api, undefined, runner, done);
    command = await api.call('request', { request });
  } catch (error) {
    // If this machine is the last target, its agent stops during the action, which is no error.
    if (!isFault(error, ERROR_CODE.agentNotRunning) || on.at(-1) !== self.aid) throw error;
    const message = `Running on ${self.name} now. See the result with \`robonet audit ${shortId({ id: request })}\`.`;
    return { message, ...(command !== undefined && { result: { action, command, stays: [] } }) };
  }
  const endsWithMesh = plan.wholeMesh === true && on.includes(self.aid);
  const stays = action === 'shutdown' && !endsWithMesh ? await stillOnline(on, runner) : [];
  return outcomeOf({ action, command, stays });
}

/**
 * Runs the action as a rollout, and returns the last request with the targets and outcomes of all its requests. Returns
 * undefined, without running anything, if the action should be a single request instead.
 */
async function rollOut(
  { action, words, reason }: Wanted,
  { targets }: ActAnswer,
  { api, operate, signer }: Runner,
): Promise<CommandView | undefined> {
  const isRollingReboot = action === 'reboot' && needsRollout(targets);
  if (action !== 'update-packages' && !isRollingReboot) return undefined;
  const isSigned = await signsForAll({ api, signer });
  // Without an admin's key, people approve a single request for all nodes, whose steps the log coordinates.
  if (isRollingReboot && !isSigned) return undefined;
  const nodes = targets.map(({ aid, name }) => ({ aid, name }));
  const input = { nodes, packages: [...words], reason, nodesPerRequest: isSigned ? 1 : nodes.length };
  const requests = doneRequests.parse(await operate(isRollingReboot ? rebootRollout : packageRollout, input));
  const commands = await Promise.all(requests.map((request) => api.call('request', { request })));
  return commands.reduce((earlier, command) => ({
    ...command,
    targets: [...earlier.targets, ...command.targets],
    outcomes: [...earlier.outcomes, ...command.outcomes],
  }));
}

/** For a reboot. A request expires after an hour, so only a rollout can outlast a hold. */
export function needsRollout(targets: ActAnswer['targets']): boolean {
  return targets.length > 1 || targets.some(({ text }) => text.includes('it waits for'));
}

/** Whether one signature of the user approves every request of a rollout. */
export async function signsForAll({ api, signer }: Pick<Runner, 'api' | 'signer'>): Promise<boolean> {
  if ((await signer()) === undefined) return false;
  const { admins = 1 } = await api.call('policy', {});
  return admins <= 1;
}

function outcomeOf(result: ActionResult): Outcome<ActionResult> {
  const lines = result.command.outcomes.map(({ name, why }) => `${name}: ${why === '' ? 'done' : why}`);
  const [message = 'done', ...details] = lines;
  return { message, details, skipped: result.stays.map((name) => `${name} is still online.`), result };
}

/** The names of nodes that reported a shutdown but are still online. */
async function stillOnline(targets: readonly string[], { api }: Runner): Promise<readonly string[]> {
  const deadline = systemClock.mono() + GONE_MS_MAX;
  for (;;) {
    const { nodes } = await api.call('status', {});
    const online = nodes.filter(({ aid, self, liveness }) => !self && targets.includes(aid) && liveness === 'up');
    if (online.length === 0 || systemClock.mono() > deadline) return online.map(({ name }) => name);
    await systemClock.sleep(POLL_MS);
  }
}
