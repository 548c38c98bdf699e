/** Fills the templates of an activity with the values of a run. */
import { TASK_LIMITS } from '#agent/features/work/tasks/public/limits.ts';
import { type Activity, hasSelection, isGranted, listOf } from './definition.ts';
import { hasTemplate, render, renderDeep, type Scope } from './expressions.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';
import { bindScript } from './shell-script.ts';
import { requireText, toList, toText } from './values.ts';

/**
 * An activity with its templates filled in. `attachments` maps file names to text that is placed in the command's
 * working directory.
 */
export type Rendered = Activity & { readonly attachments?: Readonly<Record<string, string>> | undefined };

/** The keys that may hold templates. */
export const TEMPLATED = [
  'run',
  'image',
  'skill',
  'pool',
  'notify',
  'approval',
  'args',
  'with',
  'on',
  'needs',
  'env',
  'stdin',
  'download',
  'upload',
] as const;

/**
 * Fills in an activity's templates, and throws if a value is unusable. In the result, `run` is a program with its
 * arguments and `on` is a list.
 */
export function renderActivity(written: Activity, scope: Scope): Rendered {
  const activity = withoutScript(written);
  const text = (template: string): string => toText(render(template, scope));
  const result = { ...activity };
  for (const key of ['image', 'skill', 'pool', 'notify', 'approval', 'stdin'] as const)
    if (activity[key] !== undefined) result[key] = text(activity[key]);
  for (const key of ['skill', 'pool', 'notify', 'approval'] as const)
    if (result[key] === '') throw new Error(`\`${key}\` is empty`);
  for (const key of ['env', 'download', 'upload'] as const)
    if (activity[key] !== undefined)
      result[key] = Object.fromEntries(Object.entries(activity[key]).map(([name, value]) => [name, text(value)]));
  if (result.stdin !== activity.stdin) requireText(result.stdin, scope.rules ?? 1);
  if (activity.args !== undefined) result.args = activity.args.map(text);
  if (activity.with !== undefined) result.with = renderDeep(activity.with, scope);
  if (activity.needs !== undefined) result.needs = listOf(activity.needs).map(text).filter(Boolean);
  if (activity.on !== undefined)
    result.on = listOf(activity.on).flatMap((name) => toList(render(name, scope), scope.rules ?? 1).map(toText));
  // An empty list would select every node.
  if (hasTemplate(activity.on) && result.on?.length === 0) throw new Error('`on` names no node');
  if (activity.action !== undefined && hasSelection(activity) && !hasSelection(result))
    throw new Error('`needs` is empty, which would select every node');
  if (activity.run !== undefined) result.run = listOf(activity.run).map(text);
  const rendered =
    activity.run === undefined || isGranted(activity)
      ? result
      : withAttachments(result, typeof written.run === 'string');
  if (sizeOf(rendered) > LIMITS.definitionBytesMax)
    throw new Error(
      `the step is larger than ${String(LIMITS.definitionBytesMax)} bytes with its values; pass large data to a \`run\` step in \`stdin\``,
    );
  return rendered;
}

/** The same activity with its script as a command, and the script's expressions in `env`. */
export function withoutScript(activity: Activity): Activity {
  if (typeof activity.run !== 'string') return activity;
  const { command, variables } = bindScript(activity.run);
  const templates = Object.entries(variables).map(([name, source]): [string, string] => [name, `\${{${source}}}`]);
  return { ...activity, run: [...command], env: { ...activity.env, ...Object.fromEntries(templates) } };
}

/** Moves values that are too large for a message into files, which the command reads and deletes before it starts. */
function withAttachments(activity: Activity, isScript: boolean): Rendered {
  const { stdin, ...rest } = activity;
  const attachments: Record<string, string> = {};
  const run = [...listOf(activity.run)];
  const env = { ...activity.env };
  for (const [name, value] of Object.entries(env)) {
    if (!isScript || !name.startsWith('ROBONET_VALUE_') || value.length <= TASK_LIMITS.variableCharactersMax) continue;
    attachments[`.${name}`] = value;
    run.push(`unset ${name}; ${name}=$(cat .${name}; echo .); ${name}=\${${name}%.}; rm .${name}; ${run.pop() ?? ''}`);
    env[name] = '';
  }
  const result = Object.keys(attachments).length === 0 ? activity : { ...activity, run, env, attachments };
  if (stdin === undefined || sizeOf({ ...rest, run, env, stdin }) <= LIMITS.definitionBytesMax) return result;
  const reader = ['/bin/sh', '-ec', 'exec < .ROBONET_STDIN; rm .ROBONET_STDIN; exec "$@"', 'sh'];
  return { ...rest, run: [...reader, ...run], env, attachments: { ...attachments, '.ROBONET_STDIN': stdin } };
}

function sizeOf(activity: Rendered): number {
  return Buffer.byteLength(JSON.stringify({ ...activity, attachments: undefined }));
}
