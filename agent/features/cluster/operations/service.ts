/** The operations feature inside the running agent. */
import { withDenial } from '#agent/lib/requests/denials.ts';
import { failureOf, progressWords } from '#agent/features/cluster/approvals/public/approval.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { Control, type Start } from '#agent/platform/operations/control.ts';
import { OPERATION_LIMITS as LIMITS } from '#agent/platform/operations/limits.ts';
import { Mandates } from '#agent/platform/operations/mandates.ts';
import { Records, requestOf } from '#agent/platform/operations/records.ts';
import { isTransient } from '#agent/platform/operations/rules.ts';
import { isAway, Runner } from '#agent/platform/operations/runner.ts';
import { StepLocks } from '#agent/platform/operations/step-locks.ts';
import { standBy } from '#agent/platform/operations/standbys.ts';
import { isOpen, type OperationView } from '#agent/platform/operations/view.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { approveSteps } from './approver.ts';
import { follow, type Parts, poll } from './follower.ts';
import { starterOf, touchesOf } from './rights.ts';
import { operationFor, problemsOf, viewOf } from './views.ts';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import { errors } from '#agent/platform/operations/errors.ts';

/**
 * The timeout for starting an operation on another node. It is long because the operation's check may query further
 * nodes.
 */
const START_MS = MINUTE;
const LIST_MS = 2 * SECOND;

export function start(platform: Platform): Service<'operations'> {
  const { store, members } = platform;
  const records = new Records(platform);
  const mandates = new Mandates(platform, records);
  const shared = {
    platform,
    records,
    mandates,
    failureOf: (view: CommandView): Fault => failureOf(withDenial(platform, view)),
    progressOf: (view: CommandView): string => progressWords(view, ''),
  };
  const runner = new Runner(shared);
  const control = new Control(shared, runner);
  const parts: Parts = { ...shared, runner, control };
  const list = (): OperationView[] => records.list().map((operation) => viewOf(platform, operation));
  const onStoreChange = (wake: () => void): (() => void) => store.onChange('trusted/', wake);
  const onChange = (wake: () => void): (() => void) => records.onChange(wake);
  return {
    ready() {
      const loop = { every: LIMITS.reviewMs, startNow: true };
      const wakeOn = [onChange, (wake: () => void): (() => void) => members.onChange(wake)];
      platform.loop('continuing operations', { ...loop, wakeOn }, () => runner.review());
      platform.loop("approving operations' steps", { ...loop, wakeOn: [onStoreChange] }, () => approveSteps(parts));
    },
    problems: () =>
      records
        .list()
        .filter(({ progress }) => isOpen(progress))
        .flatMap((operation) => problemsOf(platform, operation)),
    touches: touchesOf(parts),
    provides: {
      start: ({ acceptLosses = [], ...rest }, by) => startHere(parts, { ...rest, acceptLosses }, by),
      list,
      onChange,
      follow: (id, signal, node) => follow(parts, id, signal, node),
      resume: (id) => control.resume(id),
      cancel: (id) => control.cancel(id),
      stepLocks: new StepLocks(store, (id) => records.get(id)?.progress.state === 'running'),
      signed(id) {
        const intent = records.get(id)?.intent;
        return (
          intent?.signature && { ticket: records.ticket(id), request: requestOf(intent), signature: intent.signature }
        );
      },
      admit: (caller, call, isApi) => mandates.admit(caller, call, isApi),
    },
    api: {
      'operations.list': async ({ knownHere }, { principal }) =>
        [...list(), ...(knownHere === true ? [] : await localOfOthers(platform))]
          .map((view) => operationFor(principal, view))
          .sort((a, b) => a.startedAt - b.startedAt),
      'operations.prepare': () => control.prepare(),
      'operations.start': (input, { principal }) => startAnywhere(parts, input as Start, principal),
      'operations.follow': ({ id, node }, { signal }) => follow(parts, id, signal, node),
      'operations.resume': (input, { principal }) => controlAnywhere(parts, { ...input, action: 'resume' }, principal),
      'operations.cancel': (input, { principal }) => controlAnywhere(parts, { ...input, action: 'cancel' }, principal),
    },
    streams: {
      async *'operations.stand-by'(_, { upload }) {
        await standBy(shared, upload);
        yield true;
      },
    },
    rpc: {
      'operations.start-here': (input, { principal }) =>
        startHere(parts, input as Start, starterOf(platform, principal)),
      'operations.control-here': (order) => controlHere(parts, order),
      'operations.list-here': () =>
        records
          .list()
          .flatMap((each) => (each.own?.local === undefined ? [] : [{ ...viewOf(platform, each), result: null }])),
      'operations.poll': (input, { signal }) => poll(parts, input, signal),
    },
  };
}

/**
 * Returns the operations that only other online nodes record. A node that does not respond is skipped; `status` reports
 * it.
 */
async function localOfOthers({ members, rpc }: Platform): Promise<OperationView[]> {
  const lists = members
    .online()
    .filter(({ self }) => !self)
    .map(({ aid }) => rpc.call(aid, 'operations.list-here', {}, { timeoutMs: LIST_MS }).catch(ignoreFault));
  return (await Promise.all(lists)).flatMap((list) => list ?? []);
}

async function startHere({ platform, control }: Parts, given: Start, by: Principal): Promise<OperationView> {
  return viewOf(platform, control.find(await control.start(given, by)));
}

/**
 * Starts an operation on this node, unless its kind needs a particular node or this node is unfit. Only a signed
 * operation moves to another node of this node's choice.
 */
async function startAnywhere(parts: Parts, given: Start, by: Principal): Promise<OperationView> {
  const { platform, mandates } = parts;
  const { members } = platform;
  const { kind } = (await mandates.declared(given.kind)).steps;
  const input = validate(kind.input, given.input);
  const self = members.self();
  const startOn = (node: string): Promise<OperationView> =>
    node === self.aid
      ? startHere(parts, given, by)
      : platform.as(by).rpc.call(node, 'operations.start-here', given, { timeoutMs: START_MS });
  const pinned = kind.runsOn?.(input);
  if (pinned !== undefined) return startOn(pinned);
  const avoided = kind.avoids?.(input);
  const isUnfit = avoided === self.aid || self.capabilities?.sleeps === true;
  const others = members
    .online()
    .filter(({ aid, access }) => aid !== self.aid && aid !== avoided && access?.rights.work !== false)
    .filter(({ capabilities }) => avoided === self.aid || capabilities?.sleeps !== true)
    .toSorted((a, b) => Number(b.voter) - Number(a.voter));
  for (const { aid } of isUnfit && given.signature !== undefined ? others : []) {
    try {
      return await startOn(aid);
    } catch (error) {
      if (!isTransient(error) && !isUnsupportedByPeer(error)) throw error;
    }
  }
  return startOn(self.aid);
}

interface Order {
  readonly id: string;
  readonly action: 'resume' | 'cancel';
  readonly dryRun: boolean;
}

async function controlAnywhere(
  parts: Parts,
  { node, ...order }: Order & { readonly node?: string | undefined },
  by: Principal,
): Promise<OperationView> {
  const { platform, records } = parts;
  const { id } = order;
  if (node !== undefined && records.get(id) === undefined)
    return platform.as(by).rpc.call(node, 'operations.control-here', order);
  return controlHere(parts, order);
}

async function controlHere({ platform, control }: Parts, { id, action, dryRun }: Order): Promise<OperationView> {
  const { title, state, node, remainder } = viewOf(platform, control.find(id));
  const onlyWatches = state === 'running' && remainder !== undefined && !isAway(platform.members, node);
  if (action === 'cancel' && onlyWatches)
    throw new Fault(errors.tooLateToCancel, `it is too late to cancel ${title}`, { next: remainder });
  if (!dryRun) await control[action](id);
  return viewOf(platform, control.find(id));
}
