/**
 * Runs a change from the web page: a button shows the change's plan, and runs only the plan that the person has read.
 */
import type { Change, Outcome, Plan, Runner } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type {
  Action,
  ActionContext,
  ActionLook,
  ActionResult,
  ActionSteps,
  ChangeRun,
  Preview,
  Values,
} from '#agent/platform/contract/panel.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { applyChange } from './apply.ts';
import { idOf } from './plan-id.ts';
import { planChange, withoutTimeLimit } from './plan.ts';
import { lossesAndRisksOf, outcomeText, shortfallsOf, stepSentences } from './wording.ts';

/** The error code for a request that the page has stopped waiting for, and that stays open. */
const STILL_PENDING = ERROR_CODE.nodeNotBackOnline;
/** The length of a plan's ID. A preview's ID continues with the button's token. */
const ID_CHARACTERS = 64;

export interface Button<Given, Resolved, Result> extends ActionLook, Pick<ActionSteps, 'form'> {
  /** Distinguishes buttons that have the same label and whose input is a function. */
  readonly subject?: string;
  /** What the form was filled from. A dialog that was opened in another state can no longer be confirmed. */
  readonly state?: readonly unknown[];
  /** Makes something for one dialog that planning again must not make anew, such as a code. The input gets it as `token`. */
  readonly prepare?: (values: Values) => Promise<string> | string;
  /** Checks the input first. With `errors`, or with empty `steps`, no plan is made. */
  readonly check?: (given: Given, values: Values) => Promise<Partial<Preview>>;
  /** Further warnings, shown after the plan's own, from information that only the page has. */
  readonly warnings?: readonly string[] | ((values: Values) => Promise<readonly string[]>);
  /** Adds to the dialog what only the page can show, such as a QR code, or dates in the browser's time zone. */
  readonly show?: (plan: Plan<Resolved>, given: Given) => Partial<Preview> | Promise<Partial<Preview>>;
  /** Adds to the message of a finished change, for example a link. */
  readonly after?: (
    outcome: Outcome<Result>,
    values: Values,
    given: Given,
  ) => Partial<ActionResult> | Promise<Partial<ActionResult>>;
}

type InputOfValues<Given> = (values: Values, token: string) => Given | Promise<Given>;

/**
 * Returns a button that previews and runs a change. Its label and a fixed `input` identify the button. If `input` is a
 * function, it gets the values of the dialog's fields.
 */
export function changeAction<Given, Input, Resolved, Result>(
  api: ApiCaller,
  change: Change<Given, Input, Resolved, Result>,
  input: NoInfer<Given> | InputOfValues<NoInfer<Given>>,
  { subject, state, prepare, check, warnings = [], show, after, ...look }: NoInfer<Button<Given, Resolved, Result>>,
): Action {
  const isFromFields = typeof input === 'function';
  const inputOf: InputOfValues<Given> = isFromFields ? (input as InputOfValues<Given>) : () => input;
  const previewOf = async (values: Values, token: string): Promise<Preview> => {
    const given = await inputOf(values, token);
    const found = (await check?.(given, values)) ?? {};
    if (found.errors !== undefined || found.steps?.length === 0) return { steps: [], ...found };
    const plan = await planChange(api, change, given);
    const shown = { steps: stepSentences(plan), ...lossesAndRisksOf(plan), ...(await show?.(plan, given)) };
    const own = typeof warnings === 'function' ? await warnings(values) : warnings;
    return { ...shown, id: idOf(plan) + token, warnings: [...shown.warnings, ...own, ...(found.warnings ?? [])] };
  };
  const preview = async (values: Values): Promise<Preview> => previewOf(values, (await prepare?.(values)) ?? '');
  const run = async (context: ActionContext): Promise<ActionResult> => {
    const { values, plan: confirmed = '' } = context;
    const token = confirmed.slice(ID_CHARACTERS);
    const given = await inputOf(values, token);
    const plan = await planChange(context.api, change, given);
    if (idOf(plan) + token !== confirmed) return changedPlan(await previewOf(values, token));
    try {
      const outcome = await applyChange(change, given, plan, (ended) => runnerOf(context, ended));
      return { message: outcomeText(outcome), tone: toneOf(outcome), ...(await after?.(outcome, values, given)) };
    } catch (error) {
      if (!isFault(error, STILL_PENDING)) throw error;
      return { message: error.message, tone: 'active' };
    }
  };
  return {
    ...look,
    method: change.method,
    input: isFromFields ? { subject, state } : input,
    preview,
    run: run as ChangeRun,
  } as Action;
}

function changedPlan(newPlan: Preview): ActionResult {
  const { losses = [], warnings = [] } = newPlan;
  const sentences = newPlan.steps.length === 0 ? ['Nothing would change now.'] : ['The new plan:', ...newPlan.steps];
  const message = ['The plan has changed meanwhile. Nothing was done.', ...losses, ...sentences, ...warnings];
  return { message: message.join(' '), tone: 'warning', newPlan };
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
