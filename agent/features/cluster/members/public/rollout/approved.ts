/**
 * A rollout that the store already approves, such as a release or a scheduled run. Each node verifies that approval itself,
 * so the operation needs no signature. It ends when only absent and held nodes remain, and the leader starts another for them.
 */
import * as z from 'zod';
import type { OperationSteps, Platform } from '#agent/platform/feature.ts';
import type { OperationView } from '#agent/platform/operations/view.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { ROLLOUT_LIMITS as LIMITS } from './limits.ts';
import { decide, type Rollout, rolloutSteps } from './steps.ts';

/** The key of the rollout's `operationRecord`, in the store of the rollout's feature. */
const OPERATION_KEY = 'trusted/operation';

/**
 * The latest operation of a rollout. The list of operations drops a cancelled operation in time, so this record keeps
 * the cancellation.
 */
const operationRecord = z.object({ rollout: z.string(), operation: z.string(), isCancelled: z.boolean() });

const rolloutId = z.object({ rollout: z.string() });
type Named = z.output<typeof rolloutId>;

export interface ApprovedRollout<Input extends Named> extends Rollout<Input> {
  /** Returns the input of the rollout that is approved now, or undefined if there is none. */
  current(platform: Platform): Input | undefined;
}

/** Whether an admin has cancelled an operation of this rollout. */
export function wasCancelled(store: FeatureStore, rollout: string): boolean {
  const record = store.at('', operationRecord).local.get(OPERATION_KEY)?.value;
  return record?.rollout === rollout && record.isCancelled;
}

export function approvedSteps<Input extends Named>(rollout: ApprovedRollout<Input>): OperationSteps {
  return { ...rolloutSteps(rollout), onCancel: (_, platform) => recordCancellation(platform, rollout) };
}

/** On the leader, starts the rollout's operation whenever a node can go on. */
export function continueWhenPossible<Input extends Named>(platform: Platform, rollout: ApprovedRollout<Input>): void {
  const onApproval = (wake: () => void): (() => void) => platform.store.onChange('approved/', wake);
  platform.loop('continuing a rollout', { every: LIMITS.reviewMs, leaderOnly: true, wakeOn: [onApproval] }, () =>
    ensureOperation(platform, rollout),
  );
}

/** Returns the running operation of the approved rollout, which it starts if necessary. Undefined if there is nothing to do now. */
export async function ensureOperation<Input extends Named>(
  platform: Platform,
  rollout: ApprovedRollout<Input>,
): Promise<OperationView | undefined> {
  if (rollout.current(platform) === undefined) return undefined;
  await recordCancellation(platform, rollout);
  const input = rollout.current(platform);
  const snapshot = input && rollout.read(platform, input);
  if (input === undefined || snapshot === undefined) return undefined;
  let operation = await runningOperation(platform, rollout, input);
  if (operation === undefined) {
    const move = await decide({ platform, signal: platform.signal }, rollout.policy, snapshot);
    if (move.kind === 'done' || move.kind === 'stop') return undefined;
    operation = await startOperation(platform, rollout, input);
  }
  const records = platform.store.at('', operationRecord);
  if (records.local.get(OPERATION_KEY)?.value.operation !== operation.id)
    await records.put(OPERATION_KEY, { rollout: input.rollout, operation: operation.id, isCancelled: false });
  return operation;
}

async function startOperation<Input extends Named>(
  platform: Platform,
  rollout: ApprovedRollout<Input>,
  input: Input,
): Promise<OperationView> {
  const { name } = rollout.kind;
  const operations = await platform.use('operations');
  const replaced = operations.list().filter((each) => isRunning(each, name) && rolloutOf(each) !== input.rollout);
  for (const { id } of replaced) await operations.cancel(id);
  try {
    return await operations.start({ kind: name, input }, platform.authority.ofAgent(name.slice(0, name.indexOf('.'))));
  } catch (error) {
    // Another node may have started it at the same moment.
    const isLocked = isFault(error, ERROR_CODE.anotherOperationRunning);
    const twin = isLocked ? await runningOperation(platform, rollout, input) : undefined;
    if (twin === undefined) throw error;
    return twin;
  }
}

async function recordCancellation<Input extends Named>(
  platform: Platform,
  rollout: ApprovedRollout<Input>,
): Promise<void> {
  const records = platform.store.at('', operationRecord);
  const entry = records.local.get(OPERATION_KEY);
  const input = rollout.current(platform);
  if (input === undefined || entry?.value.rollout !== input.rollout) return;
  const operation = (await platform.use('operations')).list().find(({ id }) => id === entry.value.operation);
  if (operation?.state !== 'cancelled') return;
  // The start of a new operation also cancels one that has stopped.
  if ((await runningOperation(platform, rollout, input)) !== undefined) return;
  await platform.store.transact({
    checks: [{ kind: 'revision', key: OPERATION_KEY, equals: entry.revision }],
    writes: [{ kind: 'put', key: OPERATION_KEY, value: { ...entry.value, isCancelled: true } }],
  });
}

async function runningOperation<Input extends Named>(
  platform: Platform,
  { kind }: ApprovedRollout<Input>,
  input: Input,
): Promise<OperationView | undefined> {
  const operations = (await platform.use('operations')).list();
  return operations.find((each) => isRunning(each, kind.name) && rolloutOf(each) === input.rollout);
}

const isRunning = ({ kind, state }: OperationView, name: string): boolean => kind === name && state === 'running';

const rolloutOf = ({ input }: OperationView): string | undefined => rolloutId.safeParse(input).data?.rollout;
