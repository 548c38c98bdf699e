/** Words the plan of a deployment. Pure. */
import type { Plan } from '#agent/platform/changes/change.ts';
import { sentenceOf } from '#agent/platform/contract/answers.ts';
import { printable } from '#core/terminal/table.ts';
import type { DeploymentPlan, DeployRequest, Effect, FieldDiff } from './deployment.ts';
import { fieldStep, subjectOf } from './difference.ts';

/** Matches the fields that a plan does not list, because its first sentence already covers them. */
const IMPLIED_FIELDS = /^(?:generation|secrets?)$/;

const NEEDS_APPROVAL = "Unless you are an admin, this waits for an admin's approval.";

export const RESTORE_SENTENCE = 'Its volumes return to a snapshot.';
export const SET_ASIDE_SENTENCE = 'What it has written since then is set aside as a snapshot, so you can undo this.';

/** Replacement sentences, by kind, for the effects whose own text is a line of a diff or is written for a terminal. */
const EFFECT_SENTENCES: Readonly<Record<string, string>> = {
  author: 'You become its author.',
  'private-values': 'Its private values are stored encrypted.',
  restore: RESTORE_SENTENCE,
  'writes-set-aside': SET_ASIDE_SENTENCE,
};

/** The same for the effects of the kind `retry`, by the word with which their text begins. */
const RETRY_SENTENCES: Readonly<Record<string, string>> = {
  keep: 'It keeps the version from before the failed update.',
  retry: 'The version that failed is tried again.',
  start: 'It starts again, after it was stopped for its disk space.',
};

const effectSentence = ({ kind, text, statement }: Effect): string =>
  statement ?? (kind === 'retry' ? RETRY_SENTENCES[text.split(':')[0] ?? ''] : EFFECT_SENTENCES[kind]) ?? text;

export const textsOf = ({ effects }: DeploymentPlan, level: Effect['level']): string[] =>
  effects.filter((effect) => effect.level === level).map(({ text }) => printable(text));

/** Returns the notices and warnings that a dry run prints besides the changes. */
export const remarksOf = ({ effects }: DeploymentPlan): string[] =>
  effects.filter(({ level, kind }) => level !== 'change' && kind !== 'grant').map(({ text }) => printable(text));

export function planOf(request: DeployRequest, plan: DeploymentPlan): Plan<DeploymentPlan> {
  const { revision, fields, effects, lines, needsApproval } = plan;
  const { kind } = request.target;
  // A stop clears the record of a failed version, but tries nothing.
  const relevant = effects.filter((effect) => kind !== 'stop' || effect.kind !== 'retry');
  const sentencesOf = (isWarning: boolean): string[] => {
    const chosen = relevant.filter(({ level }) => (level === 'confirm') === isWarning);
    return [...new Set(chosen.map(effectSentence))];
  };
  const changedFields = kind === 'stop' || kind === 'start' ? [] : fieldSentences(plan);
  const steps =
    lines.length > 0 ? [idleRestartStep(request, plan) ?? stepOf(request)] : stepsIfUnchanged(request, plan);
  return {
    steps,
    details: lines.length > 0 ? [...changedFields, ...sentencesOf(false)] : [],
    warnings: [...sentencesOf(true), ...(needsApproval ? [NEEDS_APPROVAL] : [])],
    // A catalogue generates new passwords for each plan, and the name of their secret derives from them.
    comparedBy: [
      steps,
      revision,
      fields.filter(({ field }) => !IMPLIED_FIELDS.test(field)),
      effects.filter(({ level }) => level !== 'notice').map(({ text }) => text),
    ],
    resolved: plan,
  };
}

/** Returns the step of restarting a stopped app, and undefined for any other request. */
export function idleRestartStep({ name, target }: DeployRequest, { spec }: DeploymentPlan): string | undefined {
  return target.kind === 'restart' && spec.replicas === 0 ? `leave ${name} stopped` : undefined;
}

function stepOf({ name, target, adopt }: DeployRequest): string {
  if (adopt === true) return `accept ${name}, and run it with your rights`;
  switch (target.kind) {
    case 'stop':
      return `stop ${name}, and keep its data`;
    case 'start':
    case 'restart':
    case 'update':
      return `${target.kind} ${name}`;
    case 'rollback':
      return `return ${name} to an earlier version${target.withData === true ? ', with its data' : ''}`;
    case 'place':
      return `run ${name} only on ${target.node}`;
    case 'rename':
      return `rename ${target.from} to ${name}`;
    case 'edit':
      return `change ${name}${Object.keys(target.variables ?? {})
        .map((each) => `, and set ${each}`)
        .join('')}`;
    case 'compose':
    case 'spec':
      return `deploy ${name}`;
  }
}

/** An edit is stored even if it leaves the definition as it is, and a rollback after an undo ends that warning. */
function stepsIfUnchanged({ name, target }: DeployRequest, { effects }: DeploymentPlan): string[] {
  if (target.kind === 'edit')
    return Object.keys({ ...target.files, ...target.variables }).map((each) => `save ${each}, and restart nothing`);
  return effects.some(({ kind }) => kind === 'data-stays') ? [`keep the present version of ${name}`] : [];
}

function fieldSentences({ change, fields }: DeploymentPlan): string[] {
  if (change === 'created') return fields.flatMap((each) => newFieldSentence(each) ?? []);
  return fields.filter(({ field }) => !IMPLIED_FIELDS.test(field)).map(fieldSentence);
}

/**
 * Describes a main field of a new app for its plan, and returns undefined for other fields. Grants are listed among the
 * plan's effects.
 */
function newFieldSentence(diff: FieldDiff): string | undefined {
  const { container, field, key, after } = briefOf(diff);
  if (container === undefined || after === null) return undefined;
  if (field === 'image') return `Container ${container} runs ${after}.`;
  if (field === 'ports') return `Container ${container} publishes ${after}.`;
  return field === 'mounts' ? `Container ${container} gets ${key} from ${after}.` : undefined;
}

const briefOf = (diff: FieldDiff): FieldDiff => ({
  ...diff,
  before: diff.briefBefore ?? diff.before,
  after: diff.briefAfter ?? diff.after,
});

/** The longest values that a sentence quotes. A longer one, such as a script, is readable only in its file. */
const VALUES_CHARACTERS_MAX = 160;

export function fieldSentence(exact: FieldDiff): string {
  const diff = briefOf(exact);
  const { field, before, after } = diff;
  const looksAlike = after !== null && before === after;
  if (field === 'image' && looksAlike) return `Change ${subjectOf(diff)} to another build of ${after}.`;
  // The page shows the text of a file as a difference.
  const isFile = field === 'mounts' && [before, after].every((text) => text?.startsWith('file with ') ?? true);
  if (isFile && after !== null)
    return `${before === null ? 'Add' : 'Change'} the file ${diff.key} of ${diff.container}.`;
  if (field === 'mounts' && looksAlike) return `Change the files in ${subjectOf(diff)}.`;
  const values = `${before ?? ''}${after ?? ''}`;
  // `on` holds the IDs of nodes.
  const isUnreadable = values.length > VALUES_CHARACTERS_MAX || field === 'on';
  if (isUnreadable && after !== null) return `${before === null ? 'Set' : 'Change'} ${subjectOf(diff)}.`;
  return sentenceOf(fieldStep(diff));
}
