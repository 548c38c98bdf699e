/** `robonet node drain`: takes a node out of service and waits until it is safe to unplug. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { approved, shortId } from '#agent/features/cluster/approvals/public/approval.ts';
import { dryRun } from '#agent/features/cluster/approvals/public/dry-run-output.ts';
import { holdingLine, holdingsOn, wouldLeave } from '#agent/features/cluster/members/public/holdings.ts';
import { operate } from '#agent/features/cluster/operations/public/command.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { DrainView } from './contract.ts';
import { describeDrained } from './public/drained.ts';
import { refusalForData, retirement, retirementResult } from './public/retirement.ts';
import { storedWords } from './drain-account.ts';
import { clientOfOtherMember } from '#agent/cli/other-member.ts';
import { dependantsOf, noteDependants } from '#agent/features/cluster/approvals/public/dependants.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';

const POLL_MS = 300;
/** A list of remaining work that has only shrunk is printed at most this often. */
const REPRINT_MS = 10 * SECOND;
/** How long a node may take to start draining. */
const BEGIN_MS_MAX = 10 * SECOND;

export async function drainNode(invocation: Invocation, context: VerbContext): Promise<ExitCode | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const node = findNode(await client.call('status', {}, { signal }), invocation.argument(0) ?? '');
  const isOver = invocation.flag('undo');
  const name = printable(node.name);
  if (invocation.flag('dryRun')) {
    const would = isOver
      ? [`return ${name} to service`]
      : [
          `stop scheduling on ${name}, wait for its running tasks, copy results that only it has, move its stored data, and hand over its vote`,
          ...wouldDo(await holdingsOn(client, node, signal), name),
        ];
    const isInService = node.capabilities?.drain === undefined;
    if (node.self || isInService === isOver) return sayWould(context, ...would);
    if (!isOver) checkReachable(node);
    return dryRun(
      client,
      { kind: 'act', operation: isOver ? 'undrain' : 'drain', targets: [node.aid] },
      context,
      ...would,
    );
  }
  const before = await client.call('drain-view', { node: node.aid }, { signal });
  if (isOver) return undrain(client, node, before, context);
  if (before.stage === 'in-service') await begin(client, node, context);
  const view = invocation.flag('wait')
    ? await settled(client, node, context)
    : await client.call('drain-view', { node: node.aid }, { signal });
  output.document('drain', view);
  if (view.stage === 'done') {
    const held = view.account === null ? await holdingsOn(client, node, signal) : (view.account.held ?? []);
    // What would block a drain has left the node by now, and is still starting elsewhere.
    const leaving = held.filter(({ blocks }) => blocks);
    const staying = held.filter(({ blocks }) => !blocks);
    output.line(
      describeDrained(name, held),
      ...leaving.map(holdingLine),
      ...(staying.length === 0 ? [] : ['This has not moved to another node:', ...staying.map(holdingLine)]),
    );
    if (node.voter && (await client.call('status', {}, { signal })).mesh?.voters === 2)
      output.note('Two voters remain, so apps no longer fail over by themselves.');
    output.note(
      `To replace it: \`robonet approve FINGERPRINT --replaces ${name}\`. To remove it, on another node: \`robonet node retire ${name}\`. To return it to service: \`robonet node drain ${name} --undo\`.`,
    );
    return EXIT.ok;
  }
  if (view.stage !== 'cut-short') {
    output.line(`${name} is draining: do not unplug it yet.`, ...(await remainingLines(client, node, view, signal)));
    return EXIT.ok;
  }
  output.line(`${name} went offline before it was safe to unplug. Affected:`, ...heldLines(view));
  output.note('Power it on again to resume the drain. Tasks that were running on it have ended.');
  return EXIT.failed;
}

/** `node retire`: a drain, then the removal from the mesh, unless that would leave data behind. */
export async function retireNode(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = await clientOfOtherMember(invocation, signal);
  const node = findNode(await client.call('status', {}, { signal }), invocation.argument(0) ?? '');
  const name = printable(node.name);
  if (node.self) throw new Fault('RN-CLI-001', 'a node cannot retire itself', { next: 'Run this on another node.' });
  checkReachable(node);
  const staying = (await holdingsOn(client, node, signal)).filter(({ folder }) => folder !== undefined);
  const refusal = refusalForData({ node: node.aid, name }, staying);
  if (refusal !== undefined) throw refusal;
  const what = `move the services, data and vote of ${name} to other nodes, and remove it from the mesh for good`;
  if (invocation.flag('dryRun'))
    return dryRun(client, { kind: 'act', operation: 'drain', targets: [node.aid] }, context, what);
  output.note(`About to ${what}.`);
  if (!invocation.flag('yes')) await confirm(signal);
  const dependants = await dependantsOf(client, { node: node.aid }, context);
  await retireAndReport(client, node, context);
  output.document('node', { ...node, voter: false, leader: false });
  output.line(`${name} is no longer a member, and is safe to unplug. Its disks were not erased.`);
  noteDependants(dependants, context);
  return undefined;
}

/** Prints what remains on the node while the operation runs. */
async function retireAndReport(client: AgentClient, node: NodeView, context: VerbContext): Promise<void> {
  const { aid, name } = node;
  const ending = new AbortController();
  const signal = AbortSignal.any([context.signal, ending.signal]);
  const watching = watchRetirement(client, node, { ...context, signal });
  // The operation accepts this only after the drain has confirmed the copies of stored files.
  const acceptLosses = [`objects:store@${aid}`];
  const running = operate(client, retirement, { node: aid, name }, { ...context, signal }, { acceptLosses });
  const result = await Promise.race([running, watching.then(() => running)]).finally(() => ending.abort());
  if (!retirementResult.parse(result).isRetired)
    throw new Fault('RN-MESH-072', `${name} was returned to service during the drain`);
}

/** Throws if the node goes offline too early. The operation reports all other faults. */
async function watchRetirement(client: AgentClient, node: NodeView, context: VerbContext): Promise<void> {
  let view: DrainView | undefined;
  while (view === undefined && !context.signal.aborted) {
    await systemClock.sleep(POLL_MS);
    view = await settled(client, node, context).catch(() => undefined);
  }
  if (view?.stage === 'cut-short')
    throw new Fault('RN-MESH-023', `${node.name} went offline before it was drained`, {
      effect: 'It is still a member.',
      next: 'Power it on, and the mesh goes on retiring it.',
    });
}

function wouldDo(holdings: readonly Holding[], node: string): readonly string[] {
  const running = holdings.filter(({ kind, folder }) => kind !== 'task' && kind !== 'objects' && folder === undefined);
  return [
    ...running.map(({ kind, name, blocks }) => `${blocks ? 'wait for' : 'not move'} ${kind} ${name}`),
    ...wouldLeave(holdings, node),
  ];
}

function checkReachable(node: NodeView): void {
  if (!node.self && node.liveness !== 'up')
    throw new Fault('RN-MESH-023', `${node.name} cannot be reached: only an online node can be drained`, {
      next: `If it is permanently gone, run \`robonet node forget ${node.name}\`.`,
    });
}

async function begin(client: AgentClient, node: NodeView, context: VerbContext): Promise<void> {
  checkReachable(node);
  await approved(client, await client.call('drain', { node: node.aid, isOver: false }), context);
  const deadline = systemClock.mono() + BEGIN_MS_MAX;
  while ((await client.call('drain-view', { node: node.aid }, { signal: context.signal })).stage === 'in-service') {
    if (systemClock.mono() > deadline)
      throw new Fault('RN-MESH-023', `${node.name} received the request but has not started draining`);
    await systemClock.sleep(POLL_MS);
  }
}

async function undrain(
  client: AgentClient,
  node: NodeView,
  { stage }: DrainView,
  context: VerbContext,
): Promise<undefined> {
  const { output } = context;
  if (stage !== 'in-service')
    await approved(client, await client.call('drain', { node: node.aid, isOver: true }), context);
  output.document('drain', {
    aid: node.aid,
    name: node.name,
    fingerprint: node.fingerprint,
    stage: 'in-service',
    account: null,
  });
  output.line(
    stage === 'in-service'
      ? `nothing to do: ${printable(node.name)} is in service.`
      : `${printable(node.name)} is back in service.`,
  );
  return undefined;
}

/** Waits until the node is drained or gone, printing what remains. */
async function settled(client: AgentClient, node: NodeView, { output, signal }: VerbContext): Promise<DrainView> {
  let printed: readonly string[] = [];
  let printedAt = -Infinity;
  for (;;) {
    const view = await client.call('drain-view', { node: node.aid }, { signal });
    if (view.stage === 'done' || view.stage === 'cut-short') return view;
    if (view.stage === 'in-service')
      throw new Fault('RN-MESH-072', `${node.name} was returned to service during the drain`);
    const lines = [
      ...(await remainingLines(client, node, view, signal)),
      ...waitingFor(await client.call('status', {}, { signal }), view),
    ];
    const known = new Set(printed);
    const hasNewLine = lines.some((line) => !known.has(line));
    const hasShrunk = lines.length < printed.length;
    if (hasNewLine || (hasShrunk && systemClock.mono() - printedAt >= REPRINT_MS)) {
      output.note(`do not unplug ${printable(node.name)} yet:`, ...lines);
      printed = lines;
      printedAt = systemClock.mono();
    }
    await systemClock.sleep(POLL_MS);
  }
}

/** A node that joined by invitation may not send its account, but can be asked for its workloads. */
async function remainingLines(
  client: AgentClient,
  node: NodeView,
  view: DrainView,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const blocking = view.account === null ? (await holdingsOn(client, node, signal)).filter(({ blocks }) => blocks) : [];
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

/** The steps that need a person. */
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
