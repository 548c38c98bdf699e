/** Follows an approved change: the progress of its rollout, and the result on each node. */
import type { ClientOptions } from '#agent/api/client.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Runner } from '#agent/platform/changes/change.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { errors } from './errors.ts';
import { CONFIG_LIMITS } from './limits.ts';
import type { ChangeView, Delivery } from './schemas.ts';

const POLL_MS = 100;
/**
 * The longest wait for new names and labels to appear in the node list. The leader records a new name a moment after the node
 * announces it.
 */
const ANNOUNCE_MS_MAX = 10_000;
/** The interval between checks for them. It is longer than the agent caches its node list. */
const ANNOUNCE_POLL_MS = 300;
const LABEL_PREFIX = 'labels.';
export const TIMEOUT_MS = 4 * CONFIG_LIMITS.answerMsMax;

type Client = ApiCaller<ClientOptions>;
type Edit = ChangeView['edits'][number];
type Context = Pick<Runner, 'output' | 'signal'>;
export type Result = Delivery & { readonly change: ChangeView | null };

export const UNCHANGED: Result = { change: null, current: [], pending: [], conflicts: [] };

/**
 * Follows an approved change until the online nodes have processed it. Throws if the change is reverted or cancelled.
 */
export async function awaitChange(client: Client, planned: ChangeView, context: Context): Promise<Result> {
  const { state, reverts, version } = await followRollout(client, planned, context);
  if (state !== 'applied') {
    const why =
      state === 'cancelled' ? 'it was cancelled' : reverts.map((revert) => `${revert.node}: ${revert.why}`).join('; ');
    throw new Fault(errors.configRolloutReverted, printable(`the change was reverted: ${why}`));
  }
  const delivery = await client.call('config.await', { version }, { signal: context.signal, timeoutMs: TIMEOUT_MS });
  await awaitAnnounced(client, planned, delivery, context);
  return { change: { ...planned, state, waitingFor: [] }, ...delivery };
}

export function resultLines({ change, pending, conflicts }: Result): readonly string[] {
  if (change === null) return ['Nothing to change.'];
  return [
    pending.length === 0
      ? 'Every node has the change.'
      : `The change has not reached ${listOf(pending)} yet. A node that is offline gets it when it is back.`,
    ...conflicts.map((conflict) => `Conflict on ${conflict}. To override the file, set it with --node.`),
  ].map(printable);
}

async function followRollout(
  client: Client,
  { version, id }: ChangeView,
  { output, signal }: Context,
): Promise<ChangeView> {
  for (let shown = ''; !signal.aborted; await systemClock.sleep(POLL_MS)) {
    const [change] = await client.call('config.history', { version });
    if (change?.id !== id)
      throw new Fault(errors.configChangeConflicts, 'the configuration changed while this change waited for approval');
    if (change.state !== 'running') return change;
    const stage = change.stages.findIndex((names) => names.some((name) => change.waitingFor.includes(name)));
    const text = `Stage ${stage + 1} of ${change.stages.length}: waiting for ${change.waitingFor.join(', ')}.`;
    if (text !== shown) output.note(text);
    shown = text;
  }
  const effect = `The rollout continues. To cancel it: \`robonet config rollback ${version - 1}\`.`;
  output.note(effect);
  throw new Fault(ERROR_CODE.interrupted, 'interrupted', { effect });
}

/** Waits until the node list shows the change's new names and labels, so that the next command can use them. */
async function awaitAnnounced(
  client: Client,
  { edits }: ChangeView,
  { pending }: Delivery,
  { output, signal }: Context,
): Promise<void> {
  const isAnnounced = ({ key, to }: Edit): boolean =>
    typeof to === 'string' && (key === 'name' || key.startsWith(LABEL_PREFIX));
  const isDelivered = ({ layer }: Edit): boolean => !pending.some((name) => layer === `node ${name}`);
  const names = edits.filter(({ key }) => key === 'name');
  const deadline = systemClock.mono() + ANNOUNCE_MS_MAX;
  let awaited = edits.filter(isAnnounced).filter(isDelivered);
  while (awaited.length > 0 && systemClock.mono() < deadline) {
    const { nodes } = await client.call('status', {}, { signal });
    const isShown = ({ key, layer, to }: Edit): boolean =>
      nodes.some(({ name, capabilities }) => {
        const isEdited = layer === `node ${name}` || names.some((each) => each.layer === layer && each.to === name);
        const value = key === 'name' ? name : capabilities?.labels?.[key.slice(LABEL_PREFIX.length)];
        return isEdited && value === to;
      });
    awaited = awaited.filter((edit) => !isShown(edit));
    await systemClock.sleep(ANNOUNCE_POLL_MS);
  }
  const missing = awaited.map(({ to }) => String(to)).join(', ');
  if (awaited.length > 0)
    output.note(
      `The member list does not show ${missing} yet. After several renames in a row, that can take 10 minutes.`,
    );
}
