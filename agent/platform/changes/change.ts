/** How a feature declares a change that a person can ask for (docs/internals/changes.md). */
import type * as z from 'zod';
import type { DeclaredError } from '#core/errors/fault.ts';
import type { DataLoss } from '#core/errors/loss.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import type { Preview } from '#mesh/ledger/request-progress.ts';
import type { Consequence } from '../health/consequence.ts';
import type { Api, ApiCaller, ApiMethod, InputOf, OutputOf, UnaryMethod } from '../contract/contract.ts';
import type { Call, OperateOptions, OperationKind } from '../contract/operation.ts';
import type { Reporter, StyledNotes } from '../contract/work-context.ts';

/** What a change would do. It is JSON, and every client shows all of it except `resolved`. */
export interface Plan<Resolved = unknown> {
  /**
   * The planned steps. Each completes the word "would", as in `remove the vote of attic`. Empty if there is nothing to
   * do.
   */
  readonly steps: readonly string[];
  /** Whole sentences that describe the steps further. */
  readonly details?: readonly string[] | undefined;
  /** The difference that the change makes to whatever depends on its nodes, from `effectsOf`. */
  readonly consequences?: readonly Consequence[] | undefined;
  /** Whole sentences that the person must read first. */
  readonly warnings?: readonly string[] | undefined;
  /** A sentence for each part of the request that will be left undone. With any, the command does not exit with 0. */
  readonly skipped?: readonly string[] | undefined;
  /** Data that may exist nowhere else. Confirming the plan accepts its loss. */
  readonly losses?: readonly DataLoss[] | undefined;
  /** Describes `losses` in place of the default text, without a full stop. */
  readonly lossText?: string | undefined;
  /** Advice on how to keep the data in `losses`, as whole sentences. */
  readonly lossAdvice?: string | undefined;
  /** The result of `approvals.preview`, if the change makes a high-risk request. */
  readonly approval?: Preview | undefined;
  /**
   * A value that is compared instead of the plan's texts, to detect that a plan has changed. Set it if the texts
   * omit a lasting fact, or contain a passing one other than an age, a size or a percentage.
   */
  readonly comparedBy?: unknown;
  /**
   * Data that the agent looked up for `run`, such as the identity behind a name. Later releases may only add fields to
   * it.
   */
  readonly resolved: Resolved;
}

export interface Outcome<Result = unknown> {
  /** What was done, as whole sentences. Empty if `skipped` says it all. */
  readonly message: string;
  /** Further lines of the result. */
  readonly details?: readonly string[] | undefined;
  /** Advice that only the terminal shows, such as the next command. */
  readonly hints?: readonly string[] | undefined;
  /** A sentence for each part that was left undone. The driver adds those of the plan and of the operations. */
  readonly skipped?: readonly string[] | undefined;
  /** A sentence for each loss that the plan did not announce. */
  readonly lost?: readonly string[] | undefined;
  /** True if the change failed but still has a result to print. Other failures are thrown. */
  readonly hasFailed?: boolean | undefined;
  /** The fields of the command's JSON document. */
  readonly result?: Result;
}

export interface PlanContext {
  /** An API client with the user's rights and no timeout. It refuses any call that would change something. */
  readonly api: ApiCaller;
}

/** What each kind of client supplies to run a change. */
export interface Runner {
  /** An API client with the user's rights and no timeout. */
  readonly api: ApiCaller;
  /** Reports progress only. The result belongs in the `Outcome`. */
  readonly output: Pick<Reporter, 'note' | 'progress'> & StyledNotes;
  /** Aborted by Ctrl-C, and when `run` has ended. */
  readonly signal: AbortSignal;
  /**
   * Signs the high-risk request that the call `origin` returned, and waits until it is done. A change with two such
   * requests must use an operation instead. A command stops waiting for a node after `patienceMs`.
   */
  readonly approved: (request: string, origin: Call, patienceMs?: number) => Promise<void>;
  /** Signs an operation, and shows its progress. Returns its result, or throws the fault that stopped it. */
  readonly operate: <Input>(kind: OperationKind<Input>, input: Input, options?: OperateOptions) => Promise<unknown>;
  /** Returns the user's signer, or undefined unless the user is an admin whose key is available. */
  readonly signer: () => Promise<Signer | undefined>;
}

export interface RunContext<Input> extends Runner {
  /**
   * The input as the user gave it. Take each of the user's choices from here, so that an agent cannot alter what they
   * sign.
   */
  readonly input: Input;
  /**
   * Fields to add to a call's input to accept the plan's losses. Empty if the plan has no losses. `operate` adds them
   * by itself.
   */
  readonly acceptance: { readonly acceptLosses?: readonly string[] };
  /** Calls a method, and passes the request in its result to `approved`. */
  readonly callApproved: ApiCaller['call'];
}

/**
 * A change that a user can request: how to plan it and how to run it. Clients load it too, so it may use only the API.
 * `Given` is the input before defaults are applied.
 */
export interface Change<Given = unknown, Input = Given, Resolved = unknown, Result = unknown> {
  /** Begins with the feature's name, as in `tasks.retire`. */
  readonly name: string;
  readonly summary: string;
  /** The API method that the change needs. Only users who may call it get a plan or a button. */
  readonly method: ApiMethod;
  /** The schema of the input. Absent if the method validates the input. */
  readonly input?: z.ZodType<Input, Given>;
  /** The error for losses that nobody has accepted, in place of RN-AGENT-043. */
  readonly lossError?: DeclaredError;
  /**
   * True if the plan has only steps and `run` ignores `resolved`. A command that asks for no confirmation can then skip
   * planning.
   */
  readonly isDirect?: boolean;
  /**
   * Returns the input with its secrets removed, which is sent to the agent for planning. `run` gets the whole input.
   */
  withoutSecrets?(given: Given): Given;
  /** Computes the plan, in the agent. Throws the errors with which the change itself would be refused. */
  plan(input: Input, context: PlanContext): Promise<Plan<Resolved>> | Plan<Resolved>;
  /** Work of several steps belongs in an operation, so that it finishes even if the client closes. */
  run(resolved: Resolved, context: RunContext<Input>): Promise<Outcome<Result>>;
}

/** Infers the types of a change from its schema and its plan. */
export function defineChange<Given, Input, Resolved, Result = undefined>(
  change: Change<Given, Input, Resolved, Result> & { readonly input: z.ZodType<Input, Given> },
): Change<Given, Input, Resolved, Result> {
  return change;
}

type MethodWithDryRun = {
  [Method in UnaryMethod]: 'dryRun' extends keyof InputOf<Api[Method]> ? Method : never;
}[UnaryMethod];

type MethodInput<Method extends ApiMethod> = Omit<InputOf<Api[Method]>, 'dryRun'>;

interface MethodChange<Method extends MethodWithDryRun, Input, Output, Result> {
  readonly method: Method;
  readonly summary: string;
  /** Turns the output of the method's dry run into the plan's steps. */
  steps(output: Output, input: Input): readonly string[];
  warnings?(output: Output, input: Input): readonly string[];
  /** Returns the plan's `comparedBy`, for steps that hold a value which keeps changing. */
  comparedBy?(output: Output): Plan['comparedBy'];
  /** Describes the finished call. The method's output becomes the `result`, unless this function sets one. */
  outcome(output: Output, input: Input): Outcome<Result>;
}

/** A change that is one call of a method with the field `dryRun`. It has the name and the input of that method. */
export function methodChange<Method extends MethodWithDryRun, Result = OutputOf<Api[Method]>>(
  declared: MethodChange<Method, MethodInput<Method>, OutputOf<Api[Method]>, Result>,
): Change<MethodInput<Method>, MethodInput<Method>, OutputOf<Api[Method]>, Result> {
  const { method, summary } = declared;
  return {
    name: method,
    summary,
    method,
    isDirect: declared.warnings === undefined,
    async plan(input, { api }) {
      const output = await api.call(method, { ...input, dryRun: true } as never);
      return {
        steps: declared.steps(output, input),
        warnings: declared.warnings?.(output, input),
        comparedBy: declared.comparedBy?.(output),
        resolved: output,
      };
    },
    async run(_, { input, callApproved }) {
      const output = await callApproved(method, input as never);
      return { result: output as Result, ...declared.outcome(output, input) };
    },
  };
}
