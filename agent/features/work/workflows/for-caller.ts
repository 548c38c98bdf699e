/** What a caller sees of a run. A viewer gets no inputs and outputs, because they may have passwords. Pure. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { RunView } from './contract.ts';
import type { RunRecord, StepRecord } from './public/records.ts';

export function runFor<Run extends RunRecord>({ role }: Principal, run: Run): Run {
  if (role !== 'viewer') return run;
  return { ...run, inputs: Object.fromEntries(Object.keys(run.inputs).map((name) => [name, '(hidden)'])) };
}

export function viewFor(principal: Principal, view: RunView): RunView {
  if (principal.role !== 'viewer') return view;
  const steps = view.steps.map((step) => ({
    ...withoutValues(step),
    compensation: step.compensation && withoutValues(step.compensation),
  }));
  return { ...runFor(principal, view), steps };
}

/** The digest is left out because a guess of a value could be tested against it. */
function withoutValues<Step extends StepRecord>(step: Step): Step {
  return { ...step, output: undefined, digest: undefined };
}
