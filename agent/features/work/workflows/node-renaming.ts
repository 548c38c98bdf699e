/** Replaces the names of nodes where a workflow or a schedule selects them. Scripts and inputs stay as they are. Pure. */
import type { Workflow } from './public/definition.ts';
import type { ScheduleRecord } from './public/records.ts';

interface Selection {
  on?: string | string[] | undefined;
  except?: string[] | undefined;
}

export class NodeRenaming {
  /** A note for the user, "NEW instead of OLD", for each name that was replaced. */
  readonly notes: Set<string> = new Set();
  readonly #names: ReadonlyMap<string, string>;

  constructor(names: ReadonlyMap<string, string>) {
    this.#names = names;
  }

  inWorkflow(original: Workflow): Workflow {
    const workflow = structuredClone(original);
    for (const step of Object.values(workflow.steps))
      for (const activity of [step, step.fallback, step.compensate]) {
        if (activity === undefined) continue;
        this.#inSelections([activity, ...(activity.any_of ?? []), ...(activity.query?.where_any ?? [])]);
        this.#inArguments(activity.action, activity.args);
      }
    return workflow;
  }

  inSchedule(original: ScheduleRecord['steps']): ScheduleRecord['steps'] {
    const steps = structuredClone(original);
    for (const step of steps) {
      if (step.kind === 'query') this.#inSelections([step, ...(step.anyOf ?? [])]);
      if (step.kind === 'filter') this.#inSelections(step.anyOf ?? []);
      if (step.kind === 'act') this.#inArguments(step.action, step.words);
    }
    return steps;
  }

  #inSelections(selections: readonly Selection[]): void {
    const renameAll = (names: readonly string[]): string[] => [...new Set(names.map((name) => this.#rename(name)))];
    for (const selection of selections) {
      const { on, except } = selection;
      if (on !== undefined) selection.on = typeof on === 'string' ? this.#rename(on) : renameAll(on);
      if (except !== undefined) selection.except = renameAll(except);
    }
  }

  #inArguments(action: string | undefined, words: string[] = []): void {
    const [, source] = words;
    if (action === 'copy-folder' && source !== undefined) words[1] = this.#rename(source);
  }

  #rename(name: string): string {
    const replacement = this.#names.get(name);
    if (replacement !== undefined) this.notes.add(`${replacement} instead of ${name}`);
    return replacement ?? name;
  }
}
