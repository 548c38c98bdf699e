/** The steps of a replacement: the identity first, and then each part. A part that fails does not stop the others. */
import {
  nextRemovalStep,
  performRemoval,
  type RemovalStep,
} from '#agent/features/cluster/members/public/removal-steps.ts';
import { appOfSecret } from '#agent/features/security/secrets/public/app-secrets.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import type { Next } from '#agent/platform/contract/operation.ts';
import type { OperationSteps, Platform } from '#agent/platform/feature.ts';
import { isTransient } from '#agent/platform/operations/rules.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { type Board, removalOf, type Replacement, replacement } from '../public/replacement.ts';
import { findBoard } from '../public/replacement-plan.ts';
import { errors } from '../storage/errors.ts';
import { endRecovery, returnApp, returnNodeSet } from './apps.ts';
import {
  adopt,
  giveVote,
  lostSecrets,
  mountDisk,
  prepare,
  restoreSecret,
  restoreSettings,
  useOwnDisk,
} from './node.ts';
import { BEGINNING, type Checkpoint, checkpoint, type Context, markDone } from './parts.ts';

const CONFIRMATION = 'confirmation';
const PREPARATION = 'its packages and secrets';
/** The most retries of one part after network faults. The part then counts as failed, and the next part starts. */
const RETRIES_MAX = 20;
/**
 * The size of the checkpoint from which only the codes of further failures are saved, so that it stays within its
 * limit.
 */
const FAILURES_CHARACTERS_MAX = 10_000;

/** The input of `backups.schedule`. A cast to it is safe, because the method validates its input. */
type ScheduleInput = InputOf<Api['backups.schedule']>;

/** One part of a replacement. `what` completes "Restoring …", and identifies the part in the checkpoint. */
interface Part {
  readonly what: string;
  readonly run: (context: Context) => Promise<unknown>;
}

export interface Observed extends Checkpoint {
  readonly status: Pick<StatusView, 'nodes' | 'requests'>;
  /** Whether the other features see the new node as online, which may lag a moment behind `status`. */
  readonly isOnline: boolean;
  /** The secrets that the new node needs, and that no online node can read. */
  readonly lostSecrets: readonly string[];
}

type Step = Part | RemovalStep | 'confirm' | 'report';

/**
 * Returns the parts that make the owner the author of what the former node set up. They run before the former identity
 * is closed, so that nothing stops.
 */
function adoptionParts({ adoptions = [] }: Replacement): readonly Part[] {
  return adoptions.map(({ what, digest }) => ({
    what: `the rights of ${what}`,
    run: (context) => adopt(context, digest),
  }));
}

function partsOf({ board, apps, sets, names, schedules }: Replacement, secrets: readonly string[]): readonly Part[] {
  const part = (what: string, run: Part['run']): Part => ({ what, run });
  return [
    part('its name and labels', restoreSettings),
    ...(board.wasVoter ? [part('its vote', giveVote)] : []),
    part(PREPARATION, prepare),
    ...(board.dataDisk === undefined ? [] : [part('its data disk', useOwnDisk)]),
    ...schedules.map(({ path }) => part(`the disk of ${path}`, (context) => mountDisk(context, path))),
    ...secrets.map((name) =>
      part(`the passwords of ${appOfSecret(name) ?? name}`, (context) => restoreSecret(context, name)),
    ),
    ...apps.map((app) => part(app.name, (context) => returnApp(context, app))),
    ...sets.map((set) => part(`the volumes ${set.name}`, (context) => returnNodeSet(context, set))),
    ...names.map((each) => part(`the name ${each.name}`, ({ platform }) => platform.api.call('ingress.add', each))),
    // A schedule runs at once, and should find the apps complete.
    ...schedules.map((each) =>
      part(`the backup to ${each.path}`, ({ callApproved }) =>
        callApproved('backups.schedule', { ...(each as ScheduleInput), node: board.aid }),
      ),
    ),
    part('what else its old folder has', endRecovery),
  ];
}

export function nextStep(input: Replacement, observed: Observed): Next<Step> {
  const { board } = input;
  const { status, isOnline, done, failed } = observed;
  const member = status.nodes.find(({ aid }) => aid === board.aid);
  if (isRemote(status.nodes.find(({ aid }) => aid === board.formerAid)) && !isRemote(member)) {
    const next = inTerminal(
      'Write its card with --remote, or run `robonet node remote` for the new system once it has joined.',
    );
    const fault = new Fault(
      ERROR_CODE.nodeNotPermitted,
      `${board.name} is a remote device, but its new system is not`,
      { next },
    );
    return { kind: 'stop', fault };
  }
  if (!isOnline || member?.access?.admission !== 'verified') {
    const isPresent = isOnline || status.requests.some(({ aid }) => aid === board.aid);
    if (isPresent && !done.includes(CONFIRMATION))
      return { kind: 'step', step: 'confirm', text: 'confirming the new system' };
    return { kind: 'wait', text: `the new system of ${board.name} to join` };
  }
  const firstDue = (parts: readonly Part[]): Next<Step> | undefined => {
    const due = parts.find(({ what }) => !done.includes(what) && !Object.hasOwn(failed, what));
    return due && { kind: 'step', step: due, text: `restoring ${due.what}` };
  };
  const next =
    firstDue(adoptionParts(input)) ??
    nextRemovalStep(removalOf(board), status) ??
    firstDue(partsOf(input, observed.lostSecrets));
  if (next !== undefined) return next;
  if (Object.keys(failed).length > 0) return { kind: 'step', step: 'report', text: 'listing what is not back' };
  return { kind: 'done' };
}

async function perform(step: Step, context: Context): Promise<void> {
  const { input, platform, callApproved } = context;
  if (typeof step === 'object') return attempt(step, context);
  if (step === 'report') return report(context);
  await requireFormerOff(input.board, platform);
  if (step !== 'confirm') return performRemoval(step, removalOf(input.board), context);
  await callApproved('services.confirm-node', { node: input.board.fingerprint });
  return markDone(context, CONFIRMATION);
}

/** Throws unless the former node is still off, because it may have returned since the plan was made. */
async function requireFormerOff(board: Board, { api }: Platform): Promise<void> {
  if ((await findBoard(api, board)).formerAid !== board.formerAid)
    throw new Fault(ERROR_CODE.membershipChangeImpossible, 'the plan has changed');
}

async function attempt({ what, run }: Part, context: Context): Promise<void> {
  const { emit, signal, save } = context;
  const text = `Restoring ${what}…`;
  if ((context.checkpoint?.retries ?? 0) === 0) emit({ kind: 'note', text });
  // Copying volumes may take hours without another event.
  const heartbeat = systemClock.every(MINUTE, () => emit({ kind: 'progress', text }));
  try {
    await run(context);
    await markDone(context, what);
  } catch (error) {
    if (!isFault(error) || signal.aborted) throw error;
    const saved = context.checkpoint ?? BEGINNING;
    if (isTransient(error) && saved.retries < RETRIES_MAX) {
      await save({ ...saved, retries: saved.retries + 1 });
      throw error;
    }
    const hasRoom = JSON.stringify(saved).length < FAILURES_CHARACTERS_MAX;
    const failure = { code: error.code, text: hasRoom ? `${error.message}. ${error.next}` : error.code };
    await save({ ...saved, failed: { ...saved.failed, [what]: failure }, retries: 0 });
  } finally {
    clearInterval(heartbeat);
  }
}

/**
 * Stops the operation with a list of the failed parts, so that `status` names them. Resuming the operation tries those
 * parts again.
 */
async function report({ checkpoint: saved = BEGINNING, save, emit }: Context): Promise<never> {
  const failures = Object.entries(saved.failed).map(([what, { code, text }]) => ({
    code,
    text: `Not restored: ${what}: ${text}`,
  }));
  emit({ kind: 'data', data: { failures } });
  await save({ ...saved, failed: {} });
  throw new Fault(errors.nodePartlyRestored, failures.map(({ text }) => text).join(' '));
}

export const replacementSteps: OperationSteps<Replacement, Observed, Step, Checkpoint> = {
  kind: replacement,
  checkpoint,
  check: ({ board }, platform) => requireFormerOff(board, platform),
  async observe(context) {
    const { input, platform, checkpoint: saved = BEGINNING } = context;
    const isPrepared = saved.done.includes(PREPARATION) || Object.hasOwn(saved.failed, PREPARATION);
    const isOnline = platform.members
      .online()
      .some(({ aid, capabilities }) => aid === input.board.aid && capabilities !== null);
    const secrets = isPrepared && isOnline ? await lostSecrets(context) : [];
    return { ...saved, isOnline, lostSecrets: secrets, status: platform.node.status() };
  },
  nextStep,
  perform,
};
