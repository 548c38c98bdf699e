/** How a feature declares a long operation (docs/internals/operations.md). */
import type * as z from 'zod';
import type { Touch } from './effects.ts';
import type { Fault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import type { Write } from '#mesh/store/types.ts';
import type { ApiCaller } from './contract.ts';
import type { Principal } from './principal.ts';
import type { Effect } from './request-text.ts';

/** A call of an API method, an RPC or a stream. */
export interface Call {
  readonly method: string;
  readonly input: Readonly<Record<string, unknown>>;
}

/** A transaction that waits for approval. Keys begin with their feature's name. The requester chose every byte. */
export interface RequestedWrites {
  readonly writes: readonly Write<unknown>[];
  /** The descriptions of the writes that an approver would be shown. */
  readonly effects: readonly Effect[];
  /** Returns a key's value in this voter's copy of the store. */
  stored(this: void, key: string): unknown;
  /** Returns the revision of the key's last write, or 0 if the key is missing. */
  revisionOf(this: void, key: string): number;
}

/**
 * Defines a kind of long-running operation, and the calls that an admin's signature of it allows. Its functions are
 * pure, and clients load it too.
 */
export interface OperationKind<Input = unknown> {
  /** Begins with the feature's name, as in `members.retire`. */
  readonly name: string;
  /**
   * The schema of the input, which is JSON that every node can read. Name nodes by identity, because a name can pass to
   * another node.
   */
  readonly input: z.ZodType<Input>;
  /** False if a node may start the operation without an operator key. The steps then have that node's rights. */
  readonly needsAdmin: boolean;
  /**
   * Returns all that the steps touch, besides the requests that wait for an approval of their own. With `needsAdmin`,
   * a permit for these lets a node start the operation.
   */
  touches?(input: Input): readonly Touch[];
  /** Returns the operation's title, such as `retiring attic`. */
  title(input: Input): string;
  /** Returns a few facts by which a program finds the operation. Unlike the input they outlast it, and viewers see them. */
  labels?(input: Input): Readonly<Record<string, string | number>>;
  /** Returns the names of the locks that the operation holds. No two running operations share a lock. */
  locks(input: Input): readonly string[];
  /**
   * Whether an operation with this input may make the call with its author's rights. Any other call has a viewer's
   * rights on the running node, and that node's own rights on other nodes.
   */
  permits(input: Input, call: Call): boolean;
  /**
   * Whether the operation's signature also approves this transaction. If this function is absent, the request waits for
   * its own signature.
   */
  approves?(input: Input, request: RequestedWrites): boolean;
  /** True for a permitted call whose request the input does not determine, so that the voters wait for a signature. */
  needsSignature?(input: Input, call: Call): boolean;
  /**
   * Returns the node that must start the operation. Without `privateDigest`, no other node can run it or make calls in
   * its name.
   */
  runsOn?(input: Input): string | undefined;
  /**
   * Returns `digestOf` the operation's `salted` private data. Voters then get a copy of the data, and one of them
   * continues if the running node fails. Requires `runsOn`.
   */
  privateDigest?(input: Input): string | undefined;
  /** Returns a node that should not run the operation, such as the node being removed. */
  avoids?(input: Input): string | undefined;
  /**
   * Set if the operation is recorded only on its own node, and so needs no quorum. A local operation cannot be signed.
   */
  readonly isLocal?: true;
  /**
   * Set if the steps do only what each node verifies as approved. An agent starts such an operation without a
   * signature, and any voter can continue it.
   */
  readonly needsNoRights?: true;
  /** Set if the feature reports the operation's problems itself, so `status` adds none. */
  readonly reportsItself?: true;
  /** Set if a failure ends the operation. Otherwise a failure pauses it until it is resumed or cancelled. */
  readonly endsOnFailure?: true;
  /** How long the operation may go without a finished step or an event before it counts as stuck. */
  readonly patienceMs?: Millis;
  /** How long the steps wait after a restart of the agent. Set it if they depend on which nodes are online. */
  readonly settleMs?: Millis;
}

export const appLock = (name: string): string => `app ${name}`;
export const nodeLock = (aid: string): string => `node ${aid}`;
export const ALL_APPS = appLock('*');

/**
 * An event for clients that follow an operation. A `progress` event replaces the previous one. Events are kept only in
 * memory.
 */
export interface OperationEvent {
  readonly kind: 'line' | 'note' | 'progress' | 'data';
  readonly text?: string | undefined;
  /** The event's payload, as JSON of at most 16 KiB. */
  readonly data?: unknown;
}

export type Next<Step> =
  /**
   * `text` says what it does, such as `moving notes to shed`. Set `remainder` if the step only watches work that goes on
   * without the operation; it tells whoever cancels what to do instead. The operation then holds no locks, cannot be
   * cancelled, and ends if it fails.
   */
  | { readonly kind: 'step'; readonly step: Step; readonly text: string; readonly remainder?: string }
  /**
   * The operation waits; `text` completes "waiting for". `isBlocked` means that the awaited thing is unavailable, such
   * as an offline node, and `status` reports it.
   */
  | { readonly kind: 'wait'; readonly text: string; readonly isBlocked?: true }
  | { readonly kind: 'stop'; readonly fault: Fault }
  /** `result` is JSON of at most 16 KiB. `omission` says what was planned and left undone. */
  | { readonly kind: 'done'; readonly result?: unknown; readonly omission?: string | undefined };

export interface StepContextOn<Platform, Input = unknown, Checkpoint = unknown> {
  readonly id: string;
  readonly input: Input;
  /** The ids of the losses that the author accepted. No call can accept another. */
  readonly acceptLosses: readonly string[];
  /** The platform of the operation's feature. Its `api`, `rpc` and `streams` act for `principal`. */
  readonly platform: Platform;
  readonly principal: Principal;
  /** Aborted when the operation is cancelled, moves to another node or loses its author's rights, and when the agent stops. */
  readonly signal: AbortSignal;
  readonly startedAt: Millis;
  /**
   * The value last stored with `save`. If the operation can move between nodes, any node can alter this value, so it
   * must grant no rights.
   */
  readonly checkpoint: Checkpoint | undefined;
  /** The confidential data that was given when the operation started. It is stored encrypted. */
  readonly privateData: unknown;
  save(this: void, checkpoint: Checkpoint): Promise<void>;
  emit(this: void, event: OperationEvent): void;
  /** Calls a method, and waits until the high-risk requests in its result are done. */
  readonly callApproved: ApiCaller['call'];
  /**
   * Waits until the high-risk request that the call `origin` returned is done. `checkpoint` is then saved, even if a
   * later attempt sees the request finish.
   */
  approved(this: void, request: string, origin: Call, checkpoint?: Checkpoint): Promise<void>;
}

/** The runner repeats `observe`, `nextStep` and `perform`. A power cut can repeat any step, also on another node. */
export interface OperationStepsOn<Platform, Input = unknown, Observed = unknown, Step = unknown, Checkpoint = unknown> {
  readonly kind: OperationKind<Input>;
  readonly checkpoint?: z.ZodType<Checkpoint>;
  /** Validates the input before the operation starts. If it throws, the start is refused and nothing is stored. */
  check?(input: Input, platform: Platform, acceptLosses: readonly string[]): Promise<void> | void;
  /** Returns the operation's private data, if the starting node supplies it instead of the client. */
  privateDataOf?(input: Input, platform: Platform): Promise<unknown>;
  /** Returns the only nodes that could continue the operation. No other node gets its private data. */
  ableNodes?(input: Input, platform: Platform): Promise<readonly string[]>;
  observe(context: StepContextOn<Platform, Input, Checkpoint>): Promise<Observed> | Observed;
  /** Decides what to do next from the input and the observed state. It must be pure. */
  nextStep(input: Input, observed: Observed): Next<Step>;
  /** Carries out one step. After a network or quorum fault the step is retried; any other fault stops the operation. */
  perform(step: Step, context: StepContextOn<Platform, Input, Checkpoint>): Promise<unknown>;
  /** Runs after the operation is cancelled, on the node that ran it last, with the agent's own rights. */
  onCancel?(input: Input, platform: Platform, checkpoint: Checkpoint | undefined): Promise<void>;
}

export interface StartOptions {
  readonly acceptLosses?: readonly string[] | undefined;
  /**
   * JSON that other nodes must not read. Unless the kind has a `privateDigest`, the operation stays on the node that
   * accepted it.
   */
  readonly privateData?: unknown;
}

/** Options for a client that starts an operation and follows it. */
export interface OperateOptions extends StartOptions {
  /** Gets the events of the kind `data`. */
  readonly onData?: (data: unknown) => void;
  /** Called with a description of the planned work that the finished operation left undone. */
  readonly onOmission?: (text: string) => void;
}
