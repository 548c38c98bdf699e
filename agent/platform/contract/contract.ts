/** A feature's contract declares each method once. Types, validation, routing and the reference pages derive from it. */
import type * as z from 'zod';
import type { DeclaredError } from '#core/errors/fault.ts';
import type { Risk as RiskClass } from '#mesh/approvals/catalogue.ts';
import type { Access } from '#mesh/trust/rights.ts';
import type { ActivityKind } from './activity.ts';
import type { Effects, PeerEffects } from './effects.ts';
import type { Principal, Role } from './principal.ts';

export type { Access, Role };

/** `read` changes nothing, `write` is an ordinary change, `high` needs the voters' approval. */
export type Risk = 'read' | 'write' | 'high';

/**
 * The mechanism that keeps a single node without an operator key from doing lasting harm with a method. test/effects
 * and test/undo.test.ts check it.
 */
export type Safeguard =
  /** `sentinel undo` reverts whatever it changes without an approval. */
  | 'undo'
  /** The method takes effect only with the voters' approval or an admin's key. */
  | 'approval'
  /** Without an admin's key, the method changes only the node that it is called on. */
  | 'own-node'
  /** The method starts, feeds or ends work or an attempt to join, and changes no definition or stored data. */
  | 'transient'
  /** An exception of the security model, with what the owner can do about a misuse. */
  | { readonly none: string };

export interface Recorded {
  /**
   * Records each call in the timeline. It completes "PRINCIPAL asked to …"; `{field}` takes a required field of the
   * input. Null for a method that an idle client polls.
   */
  readonly timeline?: string | null;
  /** If set, only a principal's first call in an hour is recorded. The `timeline` text then takes no fields. */
  readonly isFrequent?: true;
}

/** A method of the local API. Input and output are JSON. */
export interface ApiMethodSpec extends Recorded, Effects {
  readonly summary: string;
  readonly input: z.ZodType;
  /**
   * The schema of the response, or of one item with `streams`. It is not checked at run time. For a `z.custom<T>()`,
   * the feature's `documents.ts` has the schema.
   */
  readonly output: z.ZodType;
  readonly role: Role;
  readonly risk: Risk;
  /**
   * Limits the harm that one node can do with the method. Unless the risk is `read`, a method without `safeguard` or
   * without `timeline` is refused.
   */
  readonly safeguard?: Safeguard;
  /** The response is a sequence of JSON items, or of raw bytes (`output: z.custom<Uint8Array>()`). */
  readonly streams?: 'items' | 'bytes';
  /** The name of an input field. A call that omits this field only returns a plan, so it is allowed in a dry run. */
  readonly previewsWithout?: string;
  /** The handler reads the request's `body`. */
  readonly upload?: true;
  /**
   * The local API starts the calls that arrive in one event-loop turn together, so that their writes to the store share
   * one step of the mesh node and one log entry.
   */
  readonly isBatched?: true;
}

/** A method that members call on each other. Both ends validate; use `z.object`, which ignores fields added by newer agents. */
export interface RpcMethodSpec extends Recorded, PeerEffects {
  readonly summary: string;
  readonly input: z.ZodType;
  readonly output: z.ZodType;
  readonly access: Access;
  /** Each call is recorded for Sentinel as this activity of the caller. */
  readonly activity?: ActivityKind;
}

/**
 * A flow-controlled stream between members, of any length. A schema describes one message (at most 2 MiB; both ends validate).
 * `'bytes'` is faster: chunks of any size are split but not copied, so do not reuse a buffer after yielding it.
 */
export interface StreamSpec extends Recorded, PeerEffects {
  readonly summary: string;
  readonly input: z.ZodType;
  /** What the caller sends after the input, if anything. */
  readonly upload?: z.ZodType | 'bytes';
  readonly output: z.ZodType | 'bytes';
  readonly access: Access;
  /** Each stream is recorded for Sentinel as this activity of the caller. */
  readonly activity?: ActivityKind;
}

/** Best-effort messages of at most 64 KiB. `access` says who may subscribe. A topic cannot share its name with a stream. */
export interface TopicSpec {
  readonly summary: string;
  readonly message: z.ZodType;
  readonly access: Access;
}

/** A high-risk command. Its handler runs on each target in turn, at most once, after the voters have approved it. */
export interface HighRiskCommandSpec {
  readonly summary: string;
  /**
   * The schema of the input, which is JSON of at most 2 KB. The input is written to the mesh log, so it must not
   * contain secrets.
   */
  readonly input: z.ZodType;
  /**
   * The risk class, which decides the approval needed. Voters approve `none` and `service` on a few nodes
   * automatically. Other classes always need a person; `irreversible` also needs two voters.
   */
  readonly risk: RiskClass;
}

export interface HighRiskCommandContext {
  /** The node that requested the operation. */
  readonly from: string;
  /** Aborted when the agent stops. */
  readonly signal: AbortSignal;
}

/** A handler returns a short result for the audit. If it throws, the remaining targets are skipped. */
export type HighRiskCommandHandlers<Specs> = {
  readonly [Name in keyof Specs]: (
    input: ParsedInputOf<Specs[Name]>,
    context: HighRiskCommandContext,
  ) => Promise<string> | string;
};

/** Method names start with the feature's name, as in `kv.put`. The oldest routes have no prefix. */
export interface Contract {
  readonly api?: Readonly<Record<string, ApiMethodSpec>>;
  readonly rpc?: Readonly<Record<string, RpcMethodSpec>>;
  readonly streams?: Readonly<Record<string, StreamSpec>>;
  readonly topics?: Readonly<Record<string, TopicSpec>>;
  readonly highRiskCommands?: Readonly<Record<string, HighRiskCommandSpec>>;
  /**
   * The schema of the feature's settings, which are set with `robonet config set FEATURE.NAME` and read with
   * `platform.config`. Each field is JSON, and is optional or has a default.
   */
  readonly settings?: z.ZodObject;
  readonly errors?: Readonly<Record<string, DeclaredError>>;
  /** Event and problem codes, for `robonet explain`. */
  readonly events?: Readonly<Record<string, string>>;
}

/** All contracts by feature name. Each `contract.ts` adds its own through `declare module`. */
export interface Contracts {}

/**
 * The in-process interfaces that `platform.use` returns, by feature name. Each feature adds its own through `declare
 * module`.
 */
export interface Provided {}

type Intersection<Union> = (Union extends unknown ? (part: Union) => void : never) extends (all: infer All) => void
  ? All
  : never;

/** One section, such as `api` or `rpc`, of all features' contracts, merged into one type. */
export type Declared<Section extends keyof Contract> = Intersection<
  { [Name in keyof Contracts]: Contracts[Name] extends Record<Section, infer Specs> ? Specs : never }[keyof Contracts]
>;

export type Immutable<Value> = Value extends string | number | Uint8Array
  ? Value
  : Value extends readonly (infer Item)[]
    ? Item[] extends Value
      ? readonly Immutable<Item>[]
      : Readonly<Value>
    : Value extends object
      ? { readonly [Key in keyof Value]: Immutable<Value[Key]> }
      : Value;

/** The type of a method's input as a caller passes it, before defaults are applied. */
export type InputOf<Spec> = Spec extends { input: z.ZodType } ? Immutable<z.input<Spec['input']>> : never;
/** What a handler receives, with defaults applied. */
export type ParsedInputOf<Spec> = Spec extends { input: z.ZodType } ? Immutable<z.output<Spec['input']>> : never;
export type OutputOf<Spec> = Spec extends { output: z.ZodType } ? z.output<Spec['output']> : never;

/** One message of a stream or topic, as received and as sent. */
export type MessageOf<Spec, Field extends string> =
  Spec extends Record<Field, infer Format> ? (Format extends z.ZodType ? z.output<Format> : Uint8Array) : never;
export type SentMessageOf<Spec, Field extends string> = Immutable<MessageOf<Spec, Field>>;

export type Api = Declared<'api'>;
export type ApiMethod = keyof Api;
export type StreamingMethod = {
  [Method in ApiMethod]: Api[Method] extends { streams: string } ? Method : never;
}[ApiMethod];
export type UnaryMethod = Exclude<ApiMethod, StreamingMethod>;
export type Rpc = Declared<'rpc'>;

export interface ApiContext {
  /** The caller. Its role has already been checked against the method's. */
  readonly principal: Principal;
  /** Aborted when the caller disconnects. */
  readonly signal: AbortSignal;
  /** Raw bytes sent with the request; empty unless the caller passed a body. Throws if the upload is cut off. */
  readonly body: AsyncIterable<Uint8Array>;
  /** Whether the caller passed a body, even an empty one. */
  readonly hasBody: boolean;
}

export interface RpcContext {
  /** The authenticated identity of the calling node. */
  readonly from: string;
  /** The caller: an operator if the request proved that, and otherwise the calling node. */
  readonly principal: Principal;
  /** Aborted when the caller cancels or its deadline passes. */
  readonly signal: AbortSignal;
  readonly traceId: string;
}

export interface StreamContext<Upload> {
  /** The authenticated identity of the calling node. */
  readonly from: string;
  /** An operator if the caller proved that when it opened the stream, and otherwise the calling node. */
  readonly principal: Principal;
  /** The principal that opened the stream, if it was opened on this node. The policy check uses it. */
  readonly opener?: Principal | undefined;
  /** Aborted when the stream is over: finished, cancelled or cut off. */
  readonly signal: AbortSignal;
  /** The messages that the caller uploads. Iterating throws if the upload is cut off. */
  readonly upload: AsyncIterable<Upload>;
}

export type StreamHandlers<Specs> = {
  readonly [Name in keyof Specs]: (
    input: ParsedInputOf<Specs[Name]>,
    context: StreamContext<MessageOf<Specs[Name], 'upload'>>,
  ) => AsyncIterable<SentMessageOf<Specs[Name], 'output'>>;
};

export type Handlers<Specs, Context> = {
  readonly [Method in keyof Specs]: (
    input: ParsedInputOf<Specs[Method]>,
    context: Context,
  ) => Specs[Method] extends { streams: string }
    ? AsyncIterable<Immutable<OutputOf<Specs[Method]>>>
    : Promise<Immutable<OutputOf<Specs[Method]>>> | Immutable<OutputOf<Specs[Method]>>;
};

export type ApiHandlers = Handlers<Api, ApiContext>;

/** A declared method together with the code that runs it. */
export interface Route<Spec, Context> {
  readonly spec: Spec;
  /** Checks the call against the policy, then runs the handler and returns its result, which may be a promise. */
  invoke(input: unknown, context: Context): unknown;
}

export type ApiRouter = (method: string) => Promise<Route<ApiMethodSpec, ApiContext> | undefined>;

export interface CallOptions {
  readonly signal?: AbortSignal;
  readonly body?: AsyncIterable<Uint8Array>;
}

/** Typed calls to the local API, over its socket or inside the agent. */
export interface ApiCaller<Options = CallOptions> {
  call<Method extends UnaryMethod>(
    method: Method,
    input: InputOf<Api[Method]>,
    options?: Options,
  ): Promise<OutputOf<Api[Method]>>;
  stream<Method extends StreamingMethod>(
    method: Method,
    input: InputOf<Api[Method]>,
    options?: Options,
  ): AsyncIterable<OutputOf<Api[Method]>>;
}
