/** Helpers for an operation that only makes a fixed list of high-risk calls, one after another. */
import * as z from 'zod';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import type { ApiCaller, UnaryMethod } from '#agent/platform/contract/contract.ts';
import type { Call, OperationKind } from '#agent/platform/contract/operation.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';

/** One call of the list. It must be safe to repeat. */
export interface PlannedCall extends Call {
  readonly method: UnaryMethod;
  /** The text of the operation's step that makes this call. */
  readonly text: string;
}

/**
 * Whether `call` is one of the planned `calls`. Only the planned fields are compared, because the method's schema adds
 * defaults.
 */
export function isPlanned(calls: readonly Call[], call: Call): boolean {
  const hasField = ([name, value]: [string, unknown]): boolean =>
    canonicalJson(call.input[name]) === canonicalJson(value);
  return calls.some(({ method, input }) => method === call.method && Object.entries(input).every(hasField));
}

/** Makes the call, and returns the ID of its high-risk request, or null if it needs no approval. */
export async function requestOf(api: ApiCaller, { method, input }: PlannedCall): Promise<string | null> {
  const result: unknown = await api.call(method, input as never);
  return (result as { readonly request: string | null }).request;
}

/**
 * Returns the steps of an operation that makes the calls of `callsOf` in order. Its checkpoint counts the calls whose
 * requests are done.
 */
export function stepsOfCalls<Input>(
  kind: OperationKind<Input>,
  callsOf: (input: Input) => readonly PlannedCall[],
): OperationSteps<Input, number, PlannedCall, number> {
  return {
    kind,
    checkpoint: z.int().min(0),
    observe: ({ checkpoint = 0 }) => checkpoint,
    nextStep(input, finished) {
      const call = callsOf(input)[finished];
      return call === undefined ? { kind: 'done' } : { kind: 'step', step: call, text: call.text };
    },
    async perform(call, { platform, checkpoint = 0, approved, save }) {
      const request = await requestOf(platform.api, call);
      return request === null ? save(checkpoint + 1) : approved(request, call, checkpoint + 1);
    },
  };
}
