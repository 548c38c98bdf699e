/** The types of the npm package's client. This file imports nothing, because it is published as it is, followed by the generated `Methods`. */

/** The `input` and `output` of each method. A streaming one also has `streams`, and its `output` is one item. */
export interface Methods {}

export interface ConnectOptions {
  /** A mesh saved with `robonet context add`, or `local`. The default is `ROBONET_CONTEXT`, or else the mesh that commands use. */
  readonly context?: string | undefined;
  /** The socket of an agent on this computer. The default is `ROBONET_SOCKET`. */
  readonly socket?: string | undefined;
  /** Replaces `process.env`, which also locates the operator's key and the saved meshes. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  /** The call's timeout in milliseconds. There is no limit by default. */
  readonly timeoutMs?: number | undefined;
  /** Content for a method that takes an upload, such as `objects.put`. */
  readonly body?: string | Uint8Array | AsyncIterable<Uint8Array> | undefined;
}

export interface EventOptions {
  /** How many past events come first, at most 1,000. The default is none. */
  readonly limit?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface MeshEvent {
  /** Milliseconds since 1970, by the member's clock. */
  readonly at: number;
  /** The event's code, which `robonet explain CODE` describes. */
  readonly code: string;
  readonly severity: 'info' | 'notice' | 'warning' | 'critical';
  readonly text: string;
  /** The identity of the node that the event concerns, if any. */
  readonly aid: string | null;
  /** The network address that caused the event, if any. */
  readonly source: string | null;
  readonly data: Readonly<Record<string, string | number | boolean | null>>;
}

export type StreamingMethod = {
  [Method in keyof Methods]: Methods[Method] extends { streams: unknown } ? Method : never;
}[keyof Methods];
export type UnaryMethod = Exclude<keyof Methods, StreamingMethod>;
export type Input<Method extends keyof Methods> = Methods[Method] extends { input: infer Value } ? Value : never;
export type Output<Method extends keyof Methods> = Methods[Method] extends { output: infer Value } ? Value : never;

/** The arguments of a call after the method's name. The input may be left out if none of its fields is required. */
export type CallArguments<Value> =
  Record<string, never> extends Value ? [input?: Value, options?: CallOptions] : [input: Value, options?: CallOptions];

/**
 * A client of the mesh's API. It connects on demand and disconnects when idle, so it needs no closing. A failed call is
 * not retried.
 */
export interface Client {
  call<Method extends UnaryMethod>(method: Method, ...rest: CallArguments<Input<Method>>): Promise<Output<Method>>;
  /** Calls a streaming method, and yields its items. Leaving the loop ends the stream. */
  stream<Method extends StreamingMethod>(
    method: Method,
    ...rest: CallArguments<Input<Method>>
  ): AsyncIterable<Output<Method>>;
  /** Follows the events that the connected member sees. It throws RN-AGENT-001 when that member stops or fails. */
  events(options?: EventOptions): AsyncIterable<MeshEvent>;
}

/** What a failed call throws. Codes are stable; messages are not. */
export interface RobonetError extends Error {
  /** The error's code, which `robonet explain CODE` describes. */
  readonly code: string;
  /** What was done, or left unchanged. */
  readonly effect: string;
  /** True if the call is known to have had no effect. */
  readonly changedNothing: boolean;
  /** The suggested next step. */
  readonly next: string;
  readonly retry: 'never' | 'later' | 'now';
}

/** Returns a client for the agent on this computer, or for a saved mesh with the user's operator key. */
export type Connect = (options?: ConnectOptions) => Client;

export type IsRobonetError = (error: unknown, code?: `RN-${string}`) => error is RobonetError;
