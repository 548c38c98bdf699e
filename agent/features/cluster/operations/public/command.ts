/** An operation at the command line: signs it once, prints its events, and waits. */
import type { AgentClient } from '#agent/api/client.ts';
import { signIfAdmin } from '#agent/features/cluster/approvals/public/approval.ts';
import { currentAdmin } from '#agent/features/cluster/approvals/public/signing.ts';
import type { Call, OperationEvent, OperateOptions, OperationKind } from '#agent/platform/contract/operation.ts';
import { follows } from '#agent/platform/operations/rules.ts';
import type { OperationView } from '#agent/platform/operations/view.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import { dismissIfUnbegun, followOperation, isUnbegun, resultOf, startOperation } from './client.ts';

export interface WaitOptions extends Pick<OperateOptions, 'onData'> {
  /** Whether the user's key may sign a request that this call has made. */
  readonly maySign?: (origin: Call) => boolean;
}

/** Signs and starts an operation, and prints its progress. Returns its result, or throws the error that stopped it. */
export async function operate<Input>(
  client: AgentClient,
  kind: OperationKind<Input>,
  input: Input,
  context: VerbContext,
  { acceptLosses = [], privateData, onOmission, ...options }: OperateOptions & WaitOptions = {},
): Promise<unknown> {
  const signer = kind.isLocal === true ? undefined : await signerOf(client, context);
  const hadChanged = client.hasChanged();
  const started = await startOperation(client, kind, input, { acceptLosses, privateData }, signer);
  const maySign = (origin: Call): boolean => follows(kind, { input, acceptLosses }, origin);
  const ended = await waitFor(client, started, context, { maySign, ...options });
  await dismissIfUnbegun(client, ended);
  // Starting an operation is no earlier step of the command.
  if (!hadChanged && isUnbegun(ended)) client.noteNoChange();
  return resultOf(ended, onOmission);
}

/**
 * Waits for an operation that is already running, and returns the message about its end. Throws the error that stopped
 * it.
 */
export async function awaitOutcome(
  client: AgentClient,
  running: OperationView,
  context: VerbContext,
): Promise<{ message: string; skipped: readonly string[]; result: { operation: OperationView } }> {
  const operation = await waitFor(client, running, context);
  const skipped: string[] = [];
  resultOf(operation, (text) => skipped.push(`Not done: ${text}.`));
  return { message: `Finished ${operation.title}.`, skipped, result: { operation } };
}

/** Returns a signer for the user's key, or undefined unless the user is an admin whose key is available. */
export async function signerOf(client: AgentClient, context: VerbContext): Promise<Signer | undefined> {
  const admin = await currentAdmin(client, context);
  return admin?.unlock().catch((error: unknown) => {
    if (!isFault(error, ERROR_CODE.operatorKeyUnavailable)) throw error;
    context.output.note(`Not signing: ${error.message}.`);
    return undefined;
  });
}

/**
 * Prints an operation's events until it has ended, has stopped or is stuck. Ctrl-C ends only the wait, not the
 * operation.
 */
export async function waitFor(
  client: AgentClient,
  operation: Pick<OperationView, 'id' | 'node' | 'title'>,
  context: VerbContext,
  { onData, maySign }: WaitOptions = {},
): Promise<OperationView> {
  const { output, signal } = context;
  let told = '';
  const onEvent = ({ kind, text = '', data }: OperationEvent): void => {
    if (kind === 'data') return onData?.(data);
    if (kind !== 'progress') output.progress('');
    output[kind](printable(text));
  };
  const onState = ({ activity }: OperationView): void => {
    const isDelayed = activity.startsWith('trying again');
    if (activity !== told) output[isDelayed ? 'note' : 'detail'](printable(activity));
    told = activity;
  };
  const onRequest = async (request: string, origin: Call): Promise<void> => {
    const signing = { ...client, originOf: (): Call => origin };
    if (maySign?.(origin) === true) await signIfAdmin(signing, request, context);
  };
  try {
    return await followOperation(client, operation, { signal, onEvent, onState, onRequest });
  } catch (error) {
    if (!signal.aborted) throw error;
    const effect = `The mesh goes on ${operation.title}. \`robonet operations cancel ${operation.id}\` ends that.`;
    output.note(printable(effect));
    throw new Fault(ERROR_CODE.interrupted, 'interrupted', { effect, cause: error });
  } finally {
    output.progress('');
  }
}
