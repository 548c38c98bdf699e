/** Retiring a node: a drain, and then its removal, unless that would leave data behind. */
import * as z from 'zod';
import { identity, permitsRemoval } from '#agent/features/cluster/members/public/removal.ts';
import { snapshotsOf } from '#agent/features/deploy/volumes/public/remedies.ts';
import { forgetRemedy, pageOfNode } from '#agent/platform/health/common-remedies.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';
import { type Consequence, subjectOf } from '#agent/platform/health/consequence.ts';
import { SETTLE_MS } from '#agent/platform/operations/rules.ts';
import { lossOf } from '#agent/platform/workloads/holdings.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { type Advice, advise, inTerminal, listing, pageRemedy } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { DAY } from '#core/time/time.ts';

const input = z.object({
  node: identity,
  name: z.string().max(100),
  /** The subjects of the consequences that the confirmed plan called lost. Absent if the plan did not record them. */
  announced: z.array(z.string()).optional(),
});
export type Retirement = z.output<typeof input>;

/** The result of a retirement. `isRetired` is false if the node was returned to service meanwhile. */
export const retirementResult = z.object({ isRetired: z.boolean() });

export const retirement: OperationKind<Retirement> = {
  name: 'tasks.retire',
  input,
  needsAdmin: false,
  // A drain waits for tasks, and copies stored files.
  patienceMs: DAY,
  settleMs: SETTLE_MS,
  title: ({ name }) => `retiring ${name}`,
  locks: ({ node }) => [nodeLock(node)],
  avoids: ({ node }) => node,
  permits: (signed, call) =>
    call.method === 'drain'
      ? call.input['node'] === signed.node && call.input['isOver'] === false
      : permitsRemoval(signed, call),
};

/**
 * Returns the error that refuses a retirement because data would stay on the node, or undefined if none would. Its code
 * and exit status must stay as released, so only `losses` matches the error of `node forget`.
 */
export function refusalForData({ node, name }: Retirement, staying: readonly Holding[]): Fault | undefined {
  if (staying.length === 0) return undefined;
  const texts = staying.map(({ text }) => text).join('; ');
  return new Fault(ERROR_CODE.approvalNotGranted, printable(`${name} has data that cannot move: ${texts}`), {
    effect: 'It is still a member.',
    retry: 'never',
    losses: staying.map((holding) => lossOf(holding, node)),
    next: advise`${stepForData(staying)} ${forgetRemedy(name, [])} leaves it behind.`,
  });
}

function stepForData(staying: readonly Holding[]): Advice {
  const apps = [...new Set(staying.map(({ name }) => printable(name)))];
  const [volume = '', ...more] = apps;
  if (staying.every(({ kind }) => kind === 'snapshot')) {
    const dismiss = remedy('dismisses', `volume dismiss ${apps.join(' ')}`, ['volumes.dismiss', { volume, more }]);
    return advise`Copy the files that you miss from the snapshots under ${snapshotsOf(volume)}, then run ${dismiss}.`;
  }
  if (staying.every(({ kind }) => kind === 'set-aside')) {
    const removal = inTerminal('Or delete them with `robonet volume remove APP --snapshot ID`.');
    return advise`Try again once another node has copied those changes. ${removal}`;
  }
  return advise`Prepare another node from ${listing('nodes')} to take it, or copy it. ${inTerminal('`robonet node prepare NODE` prepares one.')}`;
}

/** The kinds that a drain copies, and whose copies it has confirmed when it ends. */
const COPIED_BY_DRAIN: readonly string[] = ['objects', 'key'];

/**
 * Returns the error that stops a retirement because the drained node's removal would lose something that the plan did
 * not announce, or undefined if it would not. `refusalForData` covers the consequences that have a `loss`.
 */
export function refusalForNewLosses(
  { name, announced }: Retirement,
  consequences: readonly Consequence[],
): Fault | undefined {
  if (announced === undefined) return undefined;
  const unannounced = consequences
    .filter(({ impact, loss, kind }) => impact === 'loses' && loss === undefined && !COPIED_BY_DRAIN.includes(kind))
    .filter((each) => !announced.includes(subjectOf(each)));
  if (unannounced.length === 0) return undefined;
  const texts = unannounced.map(({ text }) => text).join('; ');
  return new Fault(
    ERROR_CODE.approvalNotGranted,
    printable(`removing ${name} would lose more than its plan said: ${texts}`),
    {
      effect: 'It is drained, and still a member.',
      retry: 'never',
      next: advise`Run ${pageRemedy(`node retire ${name}`, pageOfNode(name))} again, and read its new plan.`,
    },
  );
}
