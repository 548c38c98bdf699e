/**
 * Finds constructs that are valid in a workflow file but do not do what the author expects, mostly habits from GitHub
 * Actions and Dagu. Saved workflows are not checked for them.
 */
import { ScriptError } from '#agent/lib/shell/scanner.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { activitiesOf, suggest } from './check.ts';
import type { WorkflowProblem } from './schemas.ts';
import { type Activity, listOf, type Step, type Workflow } from './definition.ts';
import { hasTemplate, textTestsOf } from './expressions.ts';
import { dependenciesOf, expressionsIn, type Path, referencesIn, templatesOf } from './graph.ts';
import { bindScript } from './shell-script.ts';

export interface Pitfall extends WorkflowProblem {
  /** The line within the step's script, starting at 0, if the problem is in a script. */
  readonly line?: number;
  readonly isWarning?: true;
}

/** Matches the start of a command. The lookahead keeps the lookbehind from running at each space of a long gap. */
const COMMAND = String.raw`(?=\S)(?<=(?:^|[\n;&|({!]|\b(?:then|do|else|if|elif|while|until|for))\s*)`;
/** Matches bash syntax on which Debian's sh fails, or silently does something else. */
const BASH_ONLY = new RegExp(
  [
    String.raw`${COMMAND}(?:\[\[(?=\s)|\(\((?=[^()]*\)\))|(?:source|declare|shopt|mapfile|readarray|let|pushd|function)(?= )|echo -n?e\b|set (?:[-+]\w+ )*-\w*o pipefail|\w+(?:\+=|=\())`,
    String.raw`(?<=(?:\[|\btest) [^\n;&|\]]* )==(?= )`,
    String.raw`<<<|&>|[<>]\(|\$'|(?<!\$)\{\w+\.\.\w+\}|(?<!\$)\{[\w./-]*(?:,[\w./-]*)+\}|\$\{?(?:RANDOM|SECONDS|EUID|PIPESTATUS|BASH_\w+)\b|\$\{\w+[/^,[]`,
  ].join('|'),
);
const BASH = '#!/usr/bin/env bash';
const PLAIN_KEYS = ['call', 'action', 'operation', 'query', 'except', 'without', 'any_of', 'grant', 'secrets'] as const;
const STEP_STATES = ['succeeded', 'failed', 'skipped', 'cancelled'];
const TRIGGER_KINDS = ['manual', 'time', 'node_joined', 'file_stored', 'alert'];
const TRIGGER_FIELDS = ['kind', 'time', 'node', 'name', 'size', 'version', 'rule', 'severity', 'summary', 'nodes'];

export function* pitfallsOf(workflow: Workflow): Generator<Pitfall, undefined, undefined> {
  for (const key of ['inputs', 'triggers'] as const)
    for (const [name, value] of Object.entries(workflow[key] ?? {}))
      if (hasTemplate(typeof value === 'object' ? { ...value, description: undefined } : value))
        yield {
          path: [key, key === 'triggers' ? Number(name) : name],
          text: 'expressions are not evaluated here; write the value, or use it in a step',
        };
  for (const [name, step] of Object.entries(workflow.steps))
    for (const [path, text] of templatesOf(step)) {
      for (const pitfall of inExpressions(step, path, text)) yield { ...pitfall, path: ['steps', name, ...path] };
      const [, typed] =
        /(?:(?<!\$)\{\{|\$\{(?!\{)|\$\(\()\s*((?:inputs|steps|trigger)\.[A-Za-z][\w.-]*)\s*[})]/.exec(text) ?? [];
      // An unknown name is only a warning, because a script may write a template for another program.
      const [root, member = ''] = typed?.split('.') ?? [];
      const isKnown =
        root === 'trigger' || Object.hasOwn((root === 'inputs' ? workflow.inputs : workflow.steps) ?? {}, member);
      if (typed !== undefined)
        yield {
          path: ['steps', name, ...path],
          text: `write \${{ ${typed} }} to use this value`,
          ...(!isKnown && { isWarning: true }),
        };
    }
  for (const [parent, activity] of activitiesOf(workflow))
    for (const pitfall of [...inActivity(activity, workflow), ...inScript(activity, workflow)])
      yield { ...pitfall, path: [...parent, ...pitfall.path] };
}

/**
 * Returns the workflow with a bash `#!` line on each sh script that uses bash syntax. GitHub Actions runs such scripts
 * with bash, as `sh` does on some systems.
 */
export function chooseShells(workflow: Workflow): Workflow {
  const withShell = <Script extends Activity>(activity: Script): Script => {
    if (typeof activity.run !== 'string') return activity;
    const { code, language } = bindScript(activity.run);
    if (language !== 'sh' || !BASH_ONLY.test(code)) return activity;
    const isNamed = /^\s*#!/.test(activity.run);
    return {
      ...activity,
      run: isNamed ? activity.run.replace(/#!.*?\b(?:sh|d?ash)\b/, BASH) : `${BASH}\n${activity.run}`,
    };
  };
  const steps = Object.entries(workflow.steps).map(([name, step]) => {
    const { fallback, compensate } = step;
    return [
      name,
      {
        ...withShell(step),
        ...(fallback && { fallback: withShell(fallback) }),
        ...(compensate && { compensate: withShell(compensate) }),
      },
    ] as const;
  });
  return { ...workflow, steps: Object.fromEntries(steps) };
}

/** Yields the problems in a template's expressions: tests that can never be true, and values that never exist. */
function* inExpressions(
  step: Step,
  path: Path,
  template: string,
): Generator<Omit<Pitfall, 'path'>, undefined, undefined> {
  const needsSuccess = path[0] === 'if' && (step.when ?? 'success') === 'success';
  const never = (other: string, outcome: string): string =>
    `this step is skipped if ${other} ${outcome}, whatever its condition says; add \`when: always\``;
  const tests = expressionsIn(path, template).flatMap(textTestsOf);
  for (const [root, name = '', field] of referencesIn(path, template)) {
    if (root === 'trigger' && !['', '*', ...TRIGGER_FIELDS].includes(name))
      yield { text: `a trigger has no value '${name}'${suggest(name, TRIGGER_FIELDS)}` };
    if (needsSuccess && root === 'steps' && field === 'error')
      yield { text: never(name, 'fails'), ...(/!(?!=)|==/.test(template) && { isWarning: true }) };
  }
  for (const { path: tested, text, wantsEqual } of tests) {
    const [root, name = '', field] = tested;
    const isState = root === 'steps' && field === 'state';
    const known = isState ? STEP_STATES : root === 'trigger' && name === 'kind' ? TRIGGER_KINDS : undefined;
    if (known?.includes(text) === false)
      yield { text: `${tested.join('.')} is never '${text}'; it is one of ${known.join(', ')}` };
    else if (isState && needsSuccess) {
      const isOnlyOne = dependenciesOf(step).length === 1;
      if (wantsEqual && text === 'failed') yield { text: never(name, 'fails') };
      // This is only a warning if the step has further dependencies, because it then still starts when the tested step
      // was skipped.
      else if (!wantsEqual && text === 'succeeded')
        yield { text: never(name, 'fails'), ...(!isOnlyOne && { isWarning: true }) };
      else if (wantsEqual && text === 'skipped' && isOnlyOne) yield { text: never(name, 'is skipped') };
    }
  }
}

function* inActivity(activity: Activity, { steps }: Workflow): Generator<Pitfall, undefined, undefined> {
  for (const key of PLAIN_KEYS)
    if (hasTemplate(activity[key])) yield { path: [key], text: 'expressions are not evaluated here; write the value' };
  const step = listOf(activity.needs).find((need) => Object.hasOwn(steps, need));
  if (step !== undefined)
    yield {
      path: ['needs'],
      text: `this selects nodes that have ${step}; to wait for the step, write \`after: [${step}]\``,
      isWarning: true,
    };
  const { run } = activity;
  if (
    Array.isArray(run) &&
    /(^|\/)(ba|da)?sh$/.test(run[0] ?? '') &&
    /^-\w*c$/.test(run[1] ?? '') &&
    hasTemplate(run[2])
  )
    yield {
      path: ['run'],
      text: 'the shell would run the value as code; write the script itself after `run:`',
      isWarning: true,
    };
}

function* inScript(
  { run, image, env = {}, secrets = {} }: Activity,
  { inputs = {} }: Workflow,
): Generator<Pitfall, undefined, undefined> {
  if (typeof run !== 'string') return;
  let bound;
  try {
    bound = bindScript(run);
  } catch (error) {
    return yield { path: ['run'], text: messageOf(error), line: error instanceof ScriptError ? error.line : 0 };
  }
  const { code, language } = bound;
  const at = (index: number, text: string): Pitfall => ({
    path: ['run'],
    text,
    line: code.slice(0, index).split('\n').length - 1,
  });
  const bashism = language === 'sh' ? BASH_ONLY.exec(code) : null;
  // An image may have no bash.
  if (bashism !== null && image !== undefined)
    yield at(bashism.index, `${bashism[0]} needs bash, and sh runs this script; make #!/bin/bash its first line`);
  else if (bashism !== null)
    yield {
      ...at(bashism.index, `${bashism[0]} needs bash, so bash runs this script; make #!/bin/bash its first line`),
      isWarning: true,
    };
  const setsVariables = new RegExp(String.raw`${COMMAND}(?:\.|source|eval) `).test(code);
  const defined = new Set([
    ...Object.keys({ ...env, ...secrets }),
    ...Array.from(code.matchAll(/\b(\w+)=/g), ([, name]) => name),
    ...(code.match(/\b(?:for|read|getopts)\b.*/g) ?? []).flatMap((line) => line.match(/(?<= )\w+/g) ?? []),
  ]);
  for (const { 1: name = '', index } of code.matchAll(/\$\{?(\w+)\b(?!:?[-=+?])/g)) {
    if (defined.has(name)) continue;
    if (/^GITHUB_(OUTPUT|ENV)$/.test(name))
      yield at(index, `there is no $${name}; print the value, and use it as \${{ steps.NAME.output }}`);
    else if (Object.hasOwn(inputs, name) && !/^(HOME|PATH|USER|LANG|PWD)$/.test(name))
      yield {
        ...at(index, `an input is not a variable; write \${{ inputs.${name} }}`),
        ...(setsVariables && { isWarning: true }),
      };
  }
  const loop = /\bfor \w+ in \0\s*[;\n]/.exec(code);
  if (loop !== null)
    yield { ...at(loop.index, 'a value is one word, so this loop runs once; use `for_each`'), isWarning: true };
}
