/**
 * Runs a change from the web page: a button shows the change's plan, and runs only the plan that the person has read.
 */
import type { Change, Outcome, Runner } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type {
  Action,
  ActionContext,
  ActionLook,
  ActionResult,
  ActionSteps,
  Values,
} from '#agent/platform/contract/panel.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { applyChange } from './apply.ts';
import { idOf } from './plan-id.ts';
import { planChange, withoutTimeLimit } from './plan.ts';
import { cautionsOf, outcomeText, shortfallsOf, stepSentences } from './wording.ts';

/** The error code for a request that the page has stopped waiting for, and that stays open. */
const STILL_PENDING = ERROR_CODE.nodeNotBackOnline;

interface Button<Result> extends ActionLook, Pick<ActionSteps, 'form'> {
  /** Further warnings, shown after the plan's own, from information that only the page has. */
  readonly warnings?: readonly string[] | ((values: Values) => Promise<readonly string[]>);
  /** Adds to the message of a finished change, for example a link. */
  readonly after?: (outcome: Outcome<Result>, values: Values) => Partial<ActionResult> | Promise<Partial<ActionResult>>;
}

/**
 * Returns a button that previews and runs a change. Its label and a fixed `input` identify the button. If `input` is a
 * function, it gets the values of the dialog's fields.
 */
export function changeAction<Given, Input, Resolved, Result>(
  api: ApiCaller,
  change: Change<Given, Input, Resolved, Result>,
  input: NoInfer<Given> | ((values: Values) => NoInfer<Given>),
  {
    after,
    warnings = [],
    subject,
    ...look
  }: Button<Result> & {
    /** Distinguishes buttons that have the same label and whose input is a function. */
    readonly subject?: string;
  },
): Action {
  const isFromFields = typeof input === 'function';
  const inputOf = (values: Values): Given => (isFromFields ? (input as (values: Values) => Given)(values) : input);
  const steps: ActionSteps = {
    async preview(values) {
      const plan = await planChange(api, change, inputOf(values));
      const own = typeof warnings === 'function' ? await warnings(values) : warnings;
      return { id: idOf(plan), steps: stepSentences(plan), warnings: [...cautionsOf(plan), ...own] };
    },
    async run(context) {
      const given = inputOf(context.values);
      const plan = await planChange(context.api, change, given);
      if (idOf(plan) !== context.plan)
        return { message: 'The plan has changed meanwhile. Nothing was done.', tone: 'warning' };
      try {
        const outcome = await applyChange(change, given, plan, (ended) => runnerOf(context, ended));
        return { message: outcomeText(outcome), tone: toneOf(outcome), ...(await after?.(outcome, context.values)) };
      } catch (error) {
        if (!isFault(error, STILL_PENDING)) throw error;
        return { message: error.message, tone: 'active' };
      }
    },
  };
  return { ...look, method: change.method, input: isFromFields ? { subject } : input, ...steps } as Action;
}

function runnerOf({ api, approved, operate, signer, progress }: ActionContext, signal: AbortSignal): Runner {
  const note = (...lines: readonly string[]): void => progress(lines.map((line) => line.trim()).join(' '));
  // Cancelling a call would close an operator's connection, so the calls get no signal.
  return { api: withoutTimeLimit(api), output: { note, progress }, signal, approved, operate, signer };
}

function toneOf(outcome: Outcome): ActionResult['tone'] {
  if (outcome.hasFailed === true) return 'critical';
  return shortfallsOf(outcome).length > 0 ? 'warning' : undefined;
}
