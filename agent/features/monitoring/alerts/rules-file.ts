/** Reads the YAML file of rules and receivers. */
import * as z from 'zod';
import {
  describeMetric,
  METRIC_NAMES,
  type PluginMetric,
  type Unit,
} from '#agent/features/monitoring/metrics/public/catalog.ts';
import type { FileProblem } from '#core/node/user-files/problem.ts';
import { readSettings } from '#core/node/user-files/read-settings.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { parseBytes } from '#core/terminal/size.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { MINUTE } from '#core/time/time.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import { type Check, level, names, readReceiver, receiverEntry, url } from './receivers-file.ts';
import { type AlertSettings, OPERATORS, type Rule } from './records.ts';
import { DEFAULT_RULES } from './rules.ts';

const SUFFIXES: Partial<Record<Unit, RegExp>> = { percent: /%$/, celsius: /°?C$/i, watts: /W$/i, seconds: /s$/ };

const duration = z.string().describe('a duration such as 30s, 5m or 4h');

const ruleEntry = z.strictObject({
  name: z
    .string()
    .regex(/^[\w.-]{1,64}$/)
    .describe('a name of ASCII letters, digits and hyphens'),
  when: z
    .string()
    .describe('a condition such as cpu > 90')
    .meta({ aliases: ['expr', 'condition'] })
    .optional(),
  problem: z
    .string()
    .regex(/^[\w-]{1,64}$/)
    .describe('the code of a problem, such as SERVICE_FAILING')
    .optional(),
  for: duration.optional(),
  severity: level.optional(),
  on: names
    .describe('a node name or a list of them')
    .meta({ aliases: ['nodes'] })
    .optional(),
  summary: z.string().max(200).describe('text of at most 200 characters').optional(),
});

const file = z.strictObject({
  rules: z
    .array(ruleEntry)
    .max(LIMITS.rulesMax)
    .describe(`a list of at most ${String(LIMITS.rulesMax)} rules, each starting with "- name:"`)
    .default([]),
  receivers: z
    .array(receiverEntry)
    .max(LIMITS.receiversMax)
    .describe(`a list of at most ${String(LIMITS.receiversMax)} receivers`)
    .default([]),
  disable: names.describe('names of rules').default([]),
  repeat: duration.optional(),
  heartbeat: url.optional(),
});

interface Member {
  readonly aid: string;
  readonly name: string;
}

export function readRulesFile(
  source: string,
  members: readonly Member[],
  pluginMetrics: readonly PluginMetric[] = [],
): { readonly settings: AlertSettings } | { readonly problems: readonly FileProblem[] } {
  if (source.trim() === '')
    return {
      problems: [{ line: 1, column: 1, text: 'the file is empty; to remove all rules and receivers, write rules: []' }],
    };
  const reading = readSettings(source, file);
  if (reading.kind === 'problems') return { problems: reading.problems };
  const problems: FileProblem[] = [];
  const check: Check = (path, result) => {
    if (result.kind === 'value') return result.value;
    problems.push({ ...reading.locate(path), text: result.problem });
    return undefined;
  };
  const { rules: entries, receivers, disable, repeat, heartbeat } = reading.settings;
  const rules = entries.map((entry, index) => {
    if (entries.findIndex(({ name }) => name === entry.name) < index)
      check(['rules', index, 'name'], problem(`there is already a rule '${entry.name}'`));
    return readRule(entry, members, pluginMetrics, (path, result) => check(['rules', index, ...path], result));
  });
  const ruleNames = [...DEFAULT_RULES, ...rules].map(({ name }) => name);
  const repeatMs = (repeat === undefined ? undefined : check(['repeat'], parseDuration(repeat))) ?? LIMITS.repeatMs;
  if (repeatMs < MINUTE) check(['repeat'], problem('repeat must be at least 1m'));
  const settings = {
    rules,
    receivers: receivers.flatMap(
      (entry, index) =>
        readReceiver(
          entry,
          (name) => identityOf(name, members),
          (path, result) => check(['receivers', index, ...path], result),
        ) ?? [],
    ),
    disabled: [disable].flat().flatMap((name) => check(['disable'], oneOf('rule', name, ruleNames)) ?? []),
    repeatMs,
    heartbeat,
    source,
  };
  return problems.length > 0 ? { problems: problems.sort((a, b) => a.line - b.line) } : { settings };
}

/**
 * Converts one entry of the rules file to a rule. An entry with the name of a default rule changes only the keys that
 * it has.
 */
function readRule(
  entry: z.output<typeof ruleEntry>,
  members: readonly Member[],
  pluginMetrics: readonly PluginMetric[],
  check: Check,
): Rule {
  const base = DEFAULT_RULES.find(({ name }) => name === entry.name);
  if (base === undefined && entry.when === undefined && entry.problem === undefined)
    check(['name'], problem(`rule '${entry.name}' needs a condition, such as when: cpu > 90`));
  if (base !== undefined && base.when === undefined && entry.when !== undefined)
    check(['when'], problem(`the condition of ${base.name} is built in`));
  if (entry.problem !== undefined && (base ?? entry.when) !== undefined)
    check(['problem'], problem('a rule about a problem has its own name and no when:'));
  const code = entry.problem?.toUpperCase();
  return {
    name: entry.name,
    problem: code?.startsWith('RN-') === true ? code : code?.replaceAll('-', '_'),
    when: entry.when === undefined ? base?.when : check(['when'], parseCondition(entry.when, pluginMetrics)),
    forMs: (entry.for === undefined ? base?.forMs : check(['for'], parseDuration(entry.for))) ?? MINUTE,
    keepMs: base?.keepMs,
    severity: entry.severity ?? base?.severity ?? 'warning',
    on:
      entry.on === undefined
        ? undefined
        : [entry.on].flat().flatMap((name) => check(['on'], identityOf(name, members)) ?? []),
    summary: entry.summary ?? base?.summary,
  };
}

export function parseCondition(
  text: string,
  pluginMetrics: readonly PluginMetric[] = [],
): Parsed<NonNullable<Rule['when']>> {
  const [, name = '', sign, typed = ''] = /^\s*([\w-]+)\s*(>=|<=|!=|==?|>|<)\s*(\S.*)$/.exec(text.trimEnd()) ?? [];
  const operator = OPERATORS.find((each) => each === sign?.replace('==', '='));
  if (operator === undefined) return problem(`'${text}' is not a condition; write METRIC > NUMBER, such as cpu > 90`);
  const metric = oneOf('metric', name.replaceAll('-', '_'), [...METRIC_NAMES, ...pluginMetrics]);
  if (metric.kind === 'problem') return metric;
  const { unit } = describeMetric(metric.value);
  const digits = typed.replaceAll(' ', '').replace(SUFFIXES[unit] ?? /\/s$/, '');
  const number = /^-?\d+(\.\d+)?$/.test(digits)
    ? parsed(Number(digits))
    : problem(`'${typed}' is not a number; a rule has one condition`);
  const threshold = unit.startsWith('bytes') ? parseBytes(digits) : number;
  if (threshold.kind === 'problem') return threshold;
  if (unit === 'percent' && metric.value !== 'agent_cpu' && threshold.value > 100)
    return problem(`${metric.value} is a percentage from 0 to 100`);
  return parsed({ metric: metric.value, operator, threshold: threshold.value });
}

function identityOf(name: string, members: readonly Member[]): Parsed<string> {
  const found = oneOf(
    'node',
    name,
    members.map((member) => member.name),
  );
  return found.kind === 'problem' ? found : parsed(members.find((member) => member.name === found.value)?.aid ?? '');
}

function oneOf<Name extends string>(kind: string, typed: string, known: readonly Name[]): Parsed<Name> {
  const found = known.find((name) => name.toLowerCase() === typed.toLowerCase());
  if (found !== undefined) return parsed(found);
  const suggestion = nearest(typed, known);
  return problem(
    `there is no ${kind} '${typed}'; ${suggestion === undefined ? `use one of ${known.slice(0, 30).join(', ')}` : `did you mean ${suggestion}?`}`,
  );
}
