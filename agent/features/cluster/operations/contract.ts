import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import type { StepLocks } from '#agent/platform/operations/step-locks.ts';
import type { Call } from '#agent/platform/contract/operation.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { errors } from '#agent/platform/operations/errors.ts';
import {
  call,
  type Followed,
  followed,
  operationEvent,
  operationId,
  type OperationRequest,
  type OperationView,
  operationView,
  request,
  type Signature,
  signature,
  type Ticket,
  ticket,
} from '#agent/platform/operations/view.ts';

const start = request.extend({
  signature: signature.optional(),
  privateData: z.unknown().optional().describe('stored sealed, on the accepting node and on its standbys'),
});
const named = z.strictObject({
  id: operationId,
  node: nodeReference.optional().describe('its node; needed for an operation that only that node records'),
});
const control = named.extend({ dryRun: z.boolean().default(false) });
const cursor = z.object({ log: z.string(), after: z.int() });

export const contract = {
  errors,
  events: {
    OPERATION_RUNNING: 'an operation has been running for over a minute',
    OPERATION_STUCK: 'an operation makes no progress; it goes on once it can',
    OPERATION_STOPPED: 'a step of an operation has failed; it waits to be resumed or cancelled',
  },
  api: {
    'operations.list': {
      summary: 'The open operations and the latest that have ended, oldest first.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        knownHere: z.boolean().optional().describe('ask no node for the operations that only it records'),
      }),
      output: z.array(operationView),
    },
    'operations.prepare': {
      summary: 'Reserve the record that the signature of an operation refers to.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'prepare an operation',
      input: nothing,
      output: ticket,
    },
    'operations.start': {
      summary: "Start an operation. With an admin's signature, it has that admin's rights on every node until it ends.",
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'start the operation {kind}',
      input: z.strictObject(start.shape),
      output: operationView,
    },
    'operations.follow': {
      summary: 'The events and states of an operation, until it has stopped or ended.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      streams: 'items',
      input: named,
      output: followed,
    },
    'operations.resume': {
      summary: 'Continue an operation that has stopped.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'transient',
      timeline: 'resume the operation {id}',
      input: control,
      output: operationView,
    },
    'operations.cancel': {
      summary: 'End an operation. Its finished steps stay in effect.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'transient',
      timeline: 'cancel the operation {id}',
      input: control,
      output: operationView,
    },
  },
  rpc: {
    'operations.start-here': {
      summary: 'Start an operation on this node.',
      access: 'work',
      touches: 'unprotected',
      input: start,
      output: operationView,
    },
    'operations.control-here': {
      summary: 'Resume or cancel an operation of this node.',
      access: 'work',
      touches: 'computed',
      input: z.object({ id: operationId, action: z.enum(['resume', 'cancel']), dryRun: z.boolean().default(false) }),
      output: operationView,
    },
    'operations.list-here': {
      summary: 'The operations that only this node records.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: z.array(operationView),
    },
    'operations.poll': {
      summary: "Wait a few seconds for an operation's next events or state.",
      access: 'work',
      risk: 'read',
      touches: 'unprotected',
      input: z.object({ id: operationId, cursor: cursor.nullable(), revision: z.int() }),
      output: z.object({
        operation: operationView,
        origin: call.nullable(),
        events: z.array(operationEvent),
        cursor: cursor.nullable(),
      }),
    },
  },
  streams: {
    'operations.stand-by': {
      summary: 'Keep the private data of a signed operation, to continue it if its node fails.',
      access: 'work',
      touches: 'unprotected',
      input: z.object({}),
      upload: 'bytes',
      output: z.boolean(),
    },
  },
} as const satisfies Contract;

export interface StartHere extends z.input<typeof start> {
  /** The checkpoint from which the operation starts, for work that an earlier release began. */
  readonly checkpoint?: unknown;
}

/**
 * The operations interface for other features. It checks no rights, so the feature's own method must have checked the
 * caller.
 */
export interface Operations {
  /**
   * Starts an operation on this node. If `by` acts for a step of another operation, the new operation is a child with
   * that operation's rights and locks.
   */
  start(start: StartHere, by: Principal): Promise<OperationView>;
  /** Lists the operations from this node's copy of the records. */
  list(): readonly OperationView[];
  /** Calls `listener` when an operation in that list may have changed, until the returned function is called. */
  onChange(listener: () => void): () => void;
  follow(id: string, signal: AbortSignal, node?: string): AsyncIterable<Followed>;
  resume(id: string): Promise<void>;
  cancel(id: string): Promise<void>;
  readonly stepLocks: StepLocks;
  /**
   * Returns what an admin has signed for an operation, for a reader that verifies it. Returns undefined if the
   * operation is unsigned or has ended.
   */
  signed(id: string): { ticket: Ticket; request: OperationRequest; signature: Signature } | undefined;
  /**
   * Returns the principal with which a call made in an operation's name runs on this node. The dispatcher calls this.
   */
  admit(caller: Principal, call: Call, isApi: boolean): Promise<Principal>;
}

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    operations: typeof contract;
  }
  interface Provided {
    operations: Operations;
  }
}
