/** Follows a drain, and reports what remains on the node. */
import { shortId } from '#agent/features/cluster/approvals/public/approval.ts';
import { holdingLine, holdingsOn } from '#agent/features/cluster/members/public/holdings.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { Outcome, Runner } from '#agent/platform/changes/change.ts';
import type { Api, ApiCaller, OutputOf } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { describeDrained, storedWords } from './drained.ts';

const POLL_MS = 300;
/** The shortest interval between prints of a list of remaining work that has only shrunk. */
const REPRINT_MS = 10 * SECOND;
/** How long a node may take to start draining. */
const BEGIN_MS_MAX = 10 * SECOND;

/** A retirement meets these before its drain, and after its removal. */
const NOT_DRAINING = ERROR_CODE.approvalNotGranted;
const NO_SUCH_NODE = ERROR_CODE.unknownNode;

export type DrainView = OutputOf<Api['drain-view']>;

type Follower = Pick<Runner, 'api' | 'output' | 'signal'>;

export async function drainOutcome(api: ApiCaller, node: NodeView, view: DrainView): Promise<Outcome<DrainView>> {
  const { name } = node;
  if (view.stage === 'cut-short')
    return {
      message: `${name} went offline before it was safe to unplug. Affected:`,
      details: heldLines(view),
      hints: ['Power it on again to resume the drain. Tasks that were running on it have ended.'],
      hasFailed: true,
      result: view,
    };
  if (view.stage !== 'done') {
    const details = await remainingLines(api, node, view);
    return { message: `${name} is draining: do not unplug it yet.`, details, result: view };
  }
  const held = view.account === null ? await holdingsOn(api, node) : (view.account.held ?? []);
  // Workloads that would block a drain have left the node by now, and are still starting elsewhere.
  const leaving = held.filter(({ blocks }) => blocks);
  const staying = held.filter(({ blocks }) => !blocks);
  const leavesTwoVoters = node.voter && (await api.call('status', {})).mesh?.voters === 2;
  return {
    message: describeDrained(name, held),
    details: [
      ...leaving.map(holdingLine),
      ...(staying.length === 0 ? [] : ['This has not moved to another node:', ...staying.map(holdingLine)]),
    ],
    hints: [
      ...(leavesTwoVoters ? ['Two voters remain, so apps no longer fail over by themselves.'] : []),
      `To replace it: \`robonet approve FINGERPRINT --replaces ${name}\`. To remove it, on another node: \`robonet node retire ${name}\`. To return it to service: \`robonet node drain ${name} --undo\`.`,
    ],
    result: view,
  };
}

/**
 * Prints the progress of a retiring node's drain, and throws if the node goes offline too early. The operation goes on
 * without this client and reports its own faults, so a fault in following it is only printed, once for each cause.
 */
export async function watchRetirement(node: NodeView, context: Follower): Promise<void> {
  const { output, signal } = context;
  const printed = new Set<string>();
  let view: DrainView | undefined;
  while (view === undefined && !signal.aborted) {
    await systemClock.sleep(POLL_MS);
    try {
      view = await awaitDrain(node, context);
    } catch (error) {
      const isOutsideDrain = isFault(error, NOT_DRAINING) || isFault(error, NO_SUCH_NODE);
      const cause = messageOf(error);
      if (isOutsideDrain || error === signal.reason || printed.has(cause)) continue;
      printed.add(cause);
      output.note(printable(`cannot show what remains on ${node.name}, and trying again: ${cause}`));
    }
  }
  if (view?.stage === 'cut-short')
    throw new Fault(ERROR_CODE.noLinkToPeer, `${node.name} went offline before it was drained`, {
      effect: 'It is still a member.',
      next: 'Power it on, and the mesh goes on retiring it.',
    });
}

export async function awaitStart(api: ApiCaller, node: NodeView): Promise<void> {
  const deadline = systemClock.mono() + BEGIN_MS_MAX;
  while ((await api.call('drain-view', { node: node.aid })).stage === 'in-service') {
    if (systemClock.mono() > deadline)
      throw new Fault(ERROR_CODE.noLinkToPeer, `${node.name} received the request but has not started draining`);
    await systemClock.sleep(POLL_MS);
  }
}

/** Waits until the node is drained or gone, printing what remains. */
export async function awaitDrain(node: NodeView, { api, output, signal }: Follower): Promise<DrainView> {
  let printed: readonly string[] = [];
  let printedAt = -Infinity;
  for (;;) {
    signal.throwIfAborted();
    const view = await api.call('drain-view', { node: node.aid });
    if (view.stage === 'done' || view.stage === 'cut-short') return view;
    if (view.stage === 'in-service')
      throw new Fault(NOT_DRAINING, `${node.name} was returned to service during the drain`);
    const lines = [...(await remainingLines(api, node, view)), ...waitingFor(await api.call('status', {}), view)];
    const known = new Set(printed);
    const hasNewLine = lines.some((line) => !known.has(line));
    const hasShrunk = lines.length < printed.length;
    if (hasNewLine || (hasShrunk && systemClock.mono() - printedAt >= REPRINT_MS)) {
      output.note(`do not unplug ${node.name} yet:`, ...lines);
      printed = lines;
      printedAt = systemClock.mono();
    }
    await systemClock.sleep(POLL_MS);
  }
}

/**
 * Returns lines that describe what remains on a draining node. A node that joined by invitation may not send a drain
 * report, so it is then asked for its workloads.
 */
async function remainingLines(api: ApiCaller, node: NodeView, view: DrainView): Promise<readonly string[]> {
  const blocking = view.account === null ? (await holdingsOn(api, node)).filter(({ blocks }) => blocks) : [];
  return blocking.length > 0 ? blocking.map(holdingLine) : heldLines(view);
}

function heldLines({ stage, account }: DrainView): readonly string[] {
  if (account === null) return ['  it has not reported its remaining work'];
  const { running, results, more, vote, stored, held = [] } = account;
  const isGone = stage === 'cut-short';
  return [
    ...running.map(({ id, command, by }) =>
      printable(`  task ${id} ${isGone ? 'was running' : 'is running'}, submitted on ${by}: ${command}`),
    ),
    ...results.map(({ id, command, by }) =>
      printable(`  the result of task ${id} has no other copy, submitted on ${by}: ${command}`),
    ),
    ...(more === 0 ? [] : [`  ${String(more)} more tasks`]),
    ...storedWords(stored).map((text) => `  ${text}`),
    ...held.map(holdingLine),
    ...(vote === 'none' ? [] : [vote === 'only' ? '  it is the only voter' : '  it is a voter']),
    ...(running.length + results.length + more + held.length === 0 && vote === 'none' && stored === undefined
      ? [isGone ? '  no tasks or results' : '  no work is left, but it has not yet confirmed the drain']
      : []),
  ];
}

/** Returns a line for each step of the drain that waits for a person. */
function waitingFor({ approvals }: StatusAnswer, { aid, name, account }: DrainView): readonly string[] {
  const request = approvals.find(
    ({ operation, phase, targets }) =>
      operation === 'voter-remove' && phase === 'open' && targets.some((each) => each.aid === aid),
  );
  if (request !== undefined)
    return [
      `  to remove its vote, run \`robonet approve ${shortId(request)}\` on a voter other than ${printable(name)}`,
    ];
  return account?.vote === 'only'
    ? ['  the vote moves once another node has proved reliable; to move it now, run `robonet voters add NODE`']
    : [];
}
