/**
 * Runs a change from the terminal: the dry run, the confirmation, the signature, the progress, `--json` and the exit
 * code.
 */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import type { Change, Outcome, Plan, Runner } from '#agent/platform/changes/change.ts';
import type { ApiMethod } from '#agent/platform/contract/contract.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { DeclaredError } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { applyChange } from './apply.ts';
import { planChange, withoutTimeLimit } from './plan.ts';
import type { Asking } from './terminal-plan.ts';
import { shortfallsOf, type ShownPlan } from './wording.ts';

export interface TerminalOptions<Resolved, Result> {
  /** When to ask for confirmation. If this is unset, the command asks only before it loses data. */
  readonly asks?: Asking<Plan<Resolved>>;
  /**
   * The type of the JSON document that holds the outcome's `result`. The default is the document `change`. Null
   * if the command's `run` prints one.
   */
  readonly document?: string | null;
  /** Returns the ID that `--confirm` takes, for a command that runs only a plan which the user has seen. */
  readonly planId?: (plan: Plan<Resolved>) => string;
  /** Replaces the usual texts, for a plan that is printed as a difference. */
  readonly layout?: {
    /** Prints what precedes the steps of a dry run, and returns them. */
    dryRun(plan: Plan<Resolved>): LocalPlan;
    /** Prints the plan, and throws unless it may run. Returns whether it has waited for a person's answer. */
    confirm(plan: Plan<Resolved>): Promise<boolean>;
    /** Prints the outcome's message, details and skipped parts. */
    outcome?(outcome: Outcome<Result>): Promise<void>;
  };
  /** Prints further output, such as a table, after the outcome's message. */
  readonly print?: (outcome: Outcome<Result>, context: VerbContext) => void;
  /** Prints further output after the plan of a dry run. */
  readonly printPlan?: (plan: Plan<Resolved>, context: VerbContext) => void;
  /**
   * Chooses the exit code of a command that has its own, or returns undefined for the default. `outcome` is
   * undefined in a dry run.
   */
  readonly exitCode?: (outcome: Outcome<Result> | undefined, plan: Plan<Resolved>) => ExitCode | undefined;
  /** Harmless work that the plan depends on, such as taking a snapshot. A dry run skips it. */
  readonly prepare?: (client: AgentClient) => Promise<void>;
  /** Sends files of this computer that the confirmed plan needs, before the change runs. */
  readonly upload?: (plan: Plan<Resolved>) => Promise<void>;
  /** Replaces `clientFor`, for example with `localClient` or `clientOfOtherMember`. */
  readonly connect?: (invocation: Invocation, signal: AbortSignal) => AgentClient | Promise<AgentClient>;
}

/**
 * Plans, confirms and runs a change in the terminal, and returns the exit code. Use it in a command that must do
 * something itself first, such as reading a file; other commands use `changeCommand`. Pass the input as a function if
 * making it has effects that a dry run must skip, such as a build.
 */
export async function runChange<Given, Input, Resolved, Result>(
  change: Change<Given, Input, Resolved, Result>,
  input: NoInfer<Given> | ((isDryRun: boolean) => Promise<NoInfer<Given>>),
  invocation: Invocation,
  context: VerbContext,
  options: NoInfer<TerminalOptions<Resolved, Result>> = {},
): Promise<ExitCode> {
  const { output, signal } = context;
  const { asks, layout, connect = clientFor } = options;
  const client = await connect(invocation, signal);
  const isDryRun = invocation.flag('dryRun');
  if (!isDryRun) await options.prepare?.(client);
  const given = input instanceof Function ? await input(isDryRun) : input;
  const needsPlan = change.isDirect !== true || isDryRun || asks !== undefined;
  let plan: Plan<Resolved> = { steps: [], resolved: undefined as Resolved };
  if (needsPlan) {
    plan = await planChange(client, change, given, signal);
    const { confirmPlan, printDryRun } = await import('./terminal-plan.ts');
    if (isDryRun) {
      const laidOut = layout?.dryRun(plan);
      const extras = { id: options.planId?.(plan), details: laidOut?.details };
      const code = await printDryRun(laidOut ?? plan, client, context, extras);
      options.printPlan?.(plan, context);
      return options.exitCode?.(undefined, plan) ?? code;
    }
    const question = { client, asks, lossError: change.lossError };
    const hasWaited = await (layout?.confirm(plan) ?? confirmPlan(plan, question, invocation, context));
    if (hasWaited) {
      const { idOf, requireConfirmed } = await import('./plan-id.ts');
      const present = await planChange(client, change, given, signal);
      requireConfirmed(idOf(plan), present, 'Run the command again to confirm the new plan.');
    }
  }
  await options.upload?.(plan);
  const outcome = await applyChange(change, given, plan, (ended) =>
    runnerOf(client, { ...context, signal: AbortSignal.any([signal, ended]) }),
  );
  const { message, details = [], hints = [], skipped = [], lost = [], result } = outcome;
  if (options.document === undefined) output.document('change', { change: change.name, message, skipped, lost });
  else if (options.document !== null) output.document(options.document, result ?? {});
  if (layout?.outcome === undefined) {
    output.line(...[...(message === '' ? [] : [message]), ...details].map(printable));
    options.print?.(outcome, context);
    if (!output.json) output.complain(...shortfallsOf(outcome).map(printable));
  } else await layout.outcome(outcome);
  output.note(...hints.map(printable));
  return options.exitCode?.(outcome, plan) ?? exitCodeOf(outcome);
}

export interface LocalPlan extends ShownPlan {
  /** The exit code of the dry run, if the plan already shows that a part of the work would fail. */
  readonly exitCode?: ExitCode;
  /** Lines that the caller has printed itself. The JSON document of a dry run lists them after the steps. */
  readonly details?: readonly string[] | undefined;
}

/** Work that stays in the client, because it uses this computer's files, terminal or SSH connections. */
export interface LocalChange {
  /** The API method that the work needs, if any. A dry run fails unless the user's role allows it. */
  readonly method?: ApiMethod;
  /**
   * The plan to show and confirm. A function is called only for a dry run: use a function if the real run asks nothing
   * and makes the same checks itself.
   */
  readonly plan: LocalPlan | (() => Promise<LocalPlan>);
  readonly asks?: Asking<ShownPlan> | undefined;
  /** The error for losses that nobody has accepted, in place of RN-AGENT-043. */
  readonly lossError?: DeclaredError;
  /** Does the work and prints its result. Returns the exit code, or undefined for the default. */
  run(): Promise<number | undefined> | number | undefined;
}

export async function runLocalChange(
  change: LocalChange,
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { method, plan, asks, lossError } = change;
  // A client connects only at its first call.
  const client = clientFor(invocation);
  if (invocation.flag('dryRun')) {
    if (method !== undefined) await client.checkRole(method, context.signal);
    const { printDryRun } = await import('./terminal-plan.ts');
    const shown = typeof plan === 'function' ? await plan() : plan;
    const code = await printDryRun(shown, client, context, { details: shown.details });
    return shown.exitCode ?? code;
  }
  if (typeof plan === 'function') return (await change.run()) ?? EXIT.ok;
  const { confirmPlan } = await import('./terminal-plan.ts');
  await confirmPlan(plan, { client, asks, lossError }, invocation, context);
  return (await change.run()) ?? exitCodeOf({ message: '', skipped: plan.skipped });
}

/**
 * Returns the exit code of a change's outcome. A loss that the plan announced was accepted, so it does not count as a
 * partial failure.
 */
export function exitCodeOf(outcome: Outcome): ExitCode {
  if (outcome.hasFailed === true) return EXIT.failed;
  return shortfallsOf(outcome).length > 0 ? EXIT.partlyFailed : EXIT.ok;
}

/**
 * Returns the `Runner` with which a change runs in a terminal. The signing code loads only when it is needed, so that a
 * short command such as `kv put` stays quick.
 */
export function runnerOf(client: AgentClient, context: VerbContext): Runner {
  const { output, signal } = context;
  return {
    api: withoutTimeLimit(client, signal),
    output: {
      note: (...lines) => output.note(...lines.map(printable)),
      styledNote: (line) => output.note(line),
      progress: (text) => output.progress(printable(text)),
    },
    signal,
    async approved(request, origin, patienceMs) {
      const { approved } = await import('#agent/features/cluster/approvals/public/approval.ts');
      await approved({ ...client, originOf: () => origin }, { request, value: null }, context, patienceMs);
    },
    async operate(kind, input, options) {
      const { operate } = await import('#agent/features/cluster/operations/public/command.ts');
      return operate(client, kind, input, context, options);
    },
    async signer() {
      const { signerOf } = await import('#agent/features/cluster/operations/public/command.ts');
      return signerOf(client, context);
    },
  };
}
