/** Submits a change from a command: approval, progress of the rollout, and the result on each node. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { nameOfCaller } from '#agent/features/cluster/approvals/public/signing.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { ChangeInput, ChangeView, Delivery } from './schemas.ts';
import { errors } from './errors.ts';
import { CONFIG_LIMITS } from './limits.ts';
import { diffLines } from './diff-lines.ts';

const POLL_MS = 100;
/** The leader records a new name a moment after the node announces it. */
const RENAME_MS_MAX = 10_000;
/** Longer than the agent caches its member list. */
const RENAME_POLL_MS = 300;
const TIMEOUT_MS = 4 * CONFIG_LIMITS.answerMsMax;

export type Wanted = Omit<ChangeInput, 'by'>;
type Result = Delivery & { readonly change: ChangeView | null };

async function propose(
  invocation: Invocation,
  context: VerbContext,
  wanted: Wanted,
): Promise<{ change: ChangeView | null; request: string | null }> {
  const { signal } = context;
  const client = clientFor(invocation);
  const stages = {
    canary: invocation.text('canary'),
    check: invocation.text('check'),
    soakMs: invocation.number('soak'),
  };
  const staged =
    invocation.flag('staged') || Object.values(stages).some((value) => value !== undefined) ? stages : undefined;
  const by = await nameOfCaller(client, context);
  return client.call(
    'config.change',
    { ...wanted, staged, by, reason: invocation.text('reason') },
    { signal, timeoutMs: TIMEOUT_MS },
  );
}

/** Validates the change and describes it; no lines if nothing would change. */
export async function previewChange(
  invocation: Invocation,
  context: VerbContext,
  wanted: Wanted,
): Promise<{ version: number | undefined; lines: readonly string[] }> {
  const { change } = await propose(invocation, context, { ...wanted, dryRun: true });
  if (change === null) return { version: undefined, lines: [] };
  const stages =
    change.stages.length === 0 ? [] : [`stages: ${change.stages.map((stage) => stage.join(', ')).join('; then ')}`];
  return { version: change.version, lines: [...diffLines(change), ...stages].map(printable) };
}

/** Throws if the change is refused or reverted. */
export async function submitChange(invocation: Invocation, context: VerbContext, wanted: Wanted): Promise<Result> {
  const client = clientFor(invocation);
  const { change: planned, request } = await propose(invocation, context, wanted);
  if (planned === null) return { change: null, current: [], pending: [], conflicts: [] };
  await approved(client, { request, value: null }, context);
  const { state, reverts, version } = await followRollout(client, planned, context);
  if (state !== 'applied') {
    const why =
      state === 'cancelled' ? 'it was cancelled' : reverts.map((revert) => `${revert.node}: ${revert.why}`).join('; ');
    throw new Fault(errors['RN-CONFIG-003'], printable(`version ${version} was reverted: ${why}`));
  }
  const delivery = await client.call('config.await', { version }, { signal: context.signal, timeoutMs: TIMEOUT_MS });
  await awaitNames(client, planned, delivery, context);
  return { change: { ...planned, state, waitingFor: [] }, ...delivery };
}

export function resultLines({ change, current, pending, conflicts }: Result): readonly string[] {
  if (change === null) return ['Nothing to change.'];
  return [
    `Version ${change.version} has reached ${current.length} of ${current.length + pending.length} nodes.`,
    ...(pending.length === 0 ? [] : [`Not yet on ${pending.join(', ')}; nodes catch up when they are back.`]),
    ...conflicts.map((conflict) => `Conflict on ${conflict}. To override the file, set it with --node.`),
  ].map(printable);
}

async function followRollout(
  client: AgentClient,
  { version, id }: ChangeView,
  { output, signal }: VerbContext,
): Promise<ChangeView> {
  for (let shown = ''; !signal.aborted; await systemClock.sleep(POLL_MS)) {
    const [change] = await client.call('config.history', { version });
    if (change?.id !== id)
      throw new Fault(errors['RN-CONFIG-002'], 'the configuration changed while this change waited for approval');
    if (change.state !== 'running') return change;
    const stage = change.stages.findIndex((names) => names.some((name) => change.waitingFor.includes(name)));
    const text = `Stage ${stage + 1} of ${change.stages.length}: waiting for ${change.waitingFor.join(', ')}.`;
    if (text !== shown) output.note(text);
    shown = text;
  }
  const effect = `The rollout continues. To cancel it: \`robonet config rollback ${version - 1}\`.`;
  output.note(effect);
  throw new Fault('RN-CLI-003', 'interrupted', { effect });
}

/** Waits so that the next command can use the new names. */
async function awaitNames(
  client: AgentClient,
  { edits }: ChangeView,
  { pending }: Delivery,
  { output, signal }: VerbContext,
): Promise<void> {
  let names = edits.flatMap(({ key, layer, to }) =>
    key === 'name' && typeof to === 'string' && !pending.some((name) => layer === `node ${name}`) ? [to] : [],
  );
  for (
    const deadline = systemClock.mono() + RENAME_MS_MAX;
    names.length > 0 && systemClock.mono() < deadline;
    await systemClock.sleep(RENAME_POLL_MS)
  ) {
    const { nodes } = await client.call('status', {}, { signal });
    names = names.filter((name) => !nodes.some((node) => node.name === name));
  }
  if (names.length > 0)
    output.note(
      `The member list does not show ${names.join(', ')} yet. After several renames in a row, that can take 10 minutes.`,
    );
}
