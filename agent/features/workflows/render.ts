/** Fills the templates of an activity with the values of a run. */
import { type Activity, hasSelection, listOf } from './definition.ts';
import { evaluate, hasTemplate, render, renderDeep, type Scope, splitTemplate, toList, toText } from './expressions.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';

/** The keys that may hold templates. */
export const TEMPLATED = ['run', 'image', 'skill', 'pool', 'notify', 'approval', 'args', 'with', 'on', 'needs', 'env', 'stdin', 'download', 'upload'] as const;

/** Throws if a value is unusable. In the result, `run` is a program with its arguments and `on` is a list. */
export function renderActivity(activity: Activity, scope: Scope): Activity {
  const text = (template: string): string => toText(render(template, scope));
  const result = { ...activity };
  for (const key of ['image', 'skill', 'pool', 'notify', 'approval', 'stdin'] as const) if (activity[key] !== undefined) result[key] = text(activity[key]);
  for (const key of ['skill', 'pool', 'notify', 'approval'] as const) if (result[key] === '') throw new Error(`\`${key}\` is empty`);
  for (const key of ['env', 'download', 'upload'] as const)
    if (activity[key] !== undefined) result[key] = Object.fromEntries(Object.entries(activity[key]).map(([name, value]) => [name, text(value)]));
  if (activity.args !== undefined) result.args = activity.args.map(text);
  if (activity.with !== undefined) result.with = renderDeep(activity.with, scope);
  if (activity.needs !== undefined) result.needs = listOf(activity.needs).map(text).filter(Boolean);
  if (activity.on !== undefined) result.on = listOf(activity.on).flatMap((name) => toList(render(name, scope)).map(toText));
  // An empty list would select every node.
  if (hasTemplate(activity.on) && result.on?.length === 0) throw new Error('`on` names no node');
  if (activity.action !== undefined && hasSelection(activity) && !hasSelection(result)) throw new Error('`needs` is empty, which would select every node');
  if (Array.isArray(activity.run)) result.run = activity.run.map(text);
  else if (activity.run !== undefined) {
    const { script, variables } = bindScript(activity.run, scope);
    result.run = ['/bin/sh', '-ec', script];
    result.env = { ...result.env, ...variables };
  }
  if (Buffer.byteLength(JSON.stringify(result)) > LIMITS.definitionBytesMax)
    throw new Error(`the step is larger than ${String(LIMITS.definitionBytesMax)} bytes with its values; pass large data as a stored file`);
  return result;
}

/** Values reach a script as environment variables, so the shell never parses them. */
function bindScript(template: string, scope: Scope): { readonly script: string; readonly variables: Record<string, string> } {
  const variables: Record<string, string> = {};
  let script = '';
  for (const [index, part] of splitTemplate(template).entries()) {
    if (index % 2 === 0) script += part;
    else {
      const name = `ROBONET_VALUE_${String((index + 1) / 2)}`;
      variables[name] = toText(evaluate(part, scope));
      const quote = openQuote(script);
      script += quote === '"' ? `\${${name}}` : `${quote}"\${${name}}"${quote}`;
    }
  }
  return { script, variables };
}

/** The quotation mark that is open at the end of a script. A here-document expands variables as double quotes do. */
function openQuote(script: string): string {
  const open: string[] = [];
  for (let at = 0; at < script.length; at += 1) {
    const [character = '', inside] = [script[at], open.at(-1)];
    if (inside === "'") {
      if (character === "'") open.pop();
    } else if (character === '\\') at += 1;
    else if (character === '(' && (script[at - 1] === '$' || inside !== '"')) open.push('(');
    else if (character === (inside === '(' ? ')' : inside)) open.pop();
    else if (inside === '"') continue;
    else if (character === '"' || character === "'") open.push(character);
    else if (character === '#' && /^\s?$/.test(script[at - 1] ?? '')) at = `${script}\n`.indexOf('\n', at);
    else if (character === '<') {
      const [header, delimiter] = /^<<-?\s*['"]?(\w+)[^\n]*(?=\n)/.exec(script.slice(at)) ?? [];
      if (header === undefined) continue;
      const end = new RegExp(`\\n\\t*${delimiter ?? ''}\\n`).exec(script.slice(at));
      if (end === null) return '"';
      at += end.index + end[0].length - 1;
    }
  }
  return open.at(-1)?.replace('(', '') ?? '';
}
