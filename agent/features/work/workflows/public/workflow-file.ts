/** Reads a workflow file, and reports its problems by line. */
import * as z from 'zod';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { type FileProblem, formatProblems } from '#core/node/user-files/problem.ts';
import { readSettings } from '#core/node/user-files/read-settings.ts';
import { normaliseYaml } from '#core/node/user-files/yaml-source.ts';
import { checkWorkflow, describeProblem } from './check.ts';
import type { WorkflowProblem } from './schemas.ts';
import { KINDS, type Workflow, workflowSchema } from './definition.ts';
import { errors } from './errors.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';
import { chooseShells, type Pitfall, pitfallsOf } from './pitfalls.ts';
import { cronWarnings } from '#agent/platform/time/cron.ts';

export interface WorkflowFile {
  readonly workflow: Workflow;
  readonly warnings: readonly string[];
  /** Throws an error that lists the problems with their lines in the file. Does nothing if there are none. */
  readonly refuse: (problems: readonly WorkflowProblem[]) => void;
}

export function readWorkflowFile(path: string): WorkflowFile {
  const file = readTextFile(path, LIMITS.fileBytesMax);
  if (file.kind === 'problem')
    throw new Fault(errors.invalidWorkflow, `${path} cannot be read: ${file.why}`, { next: 'Check the path.' });
  return parseWorkflow(path, file.text);
}

/** Parses the text of a workflow file. Throws an error that lists the mistakes which can be found without a mesh. */
export function parseWorkflow(path: string, text: string): WorkflowFile {
  const invalid = (problems: readonly FileProblem[]): Fault => {
    const sorted = problems.toSorted((a, b) => a.line - b.line);
    return new Fault(errors.invalidWorkflow, formatProblems(path, sorted), {
      next: inTerminal(`Correct it, then run \`robonet workflow check ${path}\`.`),
    });
  };
  const reading = readSettings(quoteCronLines(text), workflowSchema, { prepare: withoutExtensions });
  if (reading.kind === 'problems') throw invalid(reading.problems);
  const workflow = reading.settings;
  const lines = normaliseYaml(text).split('\n');
  const locate = (problem: Pitfall): FileProblem => {
    const at = reading.locate(problem.path);
    const isInBlock = problem.line !== undefined && lines[at.line - 1]?.[at.column - 1] === '|';
    return { ...(isInBlock ? { line: at.line + 1 + problem.line, column: 1 } : at), text: describeProblem(problem) };
  };
  const refuse: WorkflowFile['refuse'] = (problems) => {
    if (problems.length > 0) throw invalid(problems.map(locate));
  };
  refuse(checkWorkflow(workflow));
  const pitfalls = [...pitfallsOf(workflow)];
  refuse(pitfalls.filter(({ isWarning }) => isWarning !== true));
  const dialects = (workflow.triggers ?? []).flatMap(({ cron = '' }, index) =>
    cronWarnings(cron).map((warning) => ({ path: ['triggers', index, 'cron'], text: warning })),
  );
  const warnings = [...reading.warnings, ...[...pitfalls, ...dialects].map(locate)];
  return {
    workflow: chooseShells(workflow),
    warnings: warnings.map((warning) => formatProblems(path, [warning])),
    refuse,
  };
}

/**
 * Puts quotes around unquoted cron patterns. In YAML, a leading * is an alias, @ is reserved, and a comma within braces
 * ends the value.
 */
function quoteCronLines(text: string): string {
  const field = String.raw`[\w*?/#+-]+(?:,[\w*/#-]+)*`;
  const line = new RegExp(
    String.raw`(?=\S)(?<=\bcron *: +)(?:@\w+|${field}(?:[ \t]+(?!#)${field})+)(?=[ \t]*(?:$|[,}]|[ \t]#))`,
    'gim',
  );
  return normaliseYaml(text).replace(/^triggers *:.*(?:\n(?:[\s#\]-].*|$))*/im, (section) =>
    section.replaceAll(line, "'$&'"),
  );
}

/** Drops the top-level keys that start with `x-`. As in Compose, they only hold YAML anchors. */
function withoutExtensions(plain: unknown): unknown {
  if (typeof plain !== 'object' || plain === null || Array.isArray(plain)) return plain;
  return Object.fromEntries(Object.entries(plain).filter(([key]) => !key.startsWith('x-')));
}

/**
 * Returns the JSON Schema of workflow files, for editors. It also allows what the reader converts: a number or boolean
 * for text, one name for `after`, and an empty input.
 */
export function workflowJsonSchema(): object {
  const schema = z.toJSONSchema(workflowSchema, {
    io: 'input',
    target: 'draft-7',
    override: ({ jsonSchema, path }) => {
      const node = jsonSchema as Record<string, unknown>;
      delete node['aliases'];
      delete node['verbatim'];
      delete node['spelling'];
      if (node['type'] === 'string' && !('pattern' in node || 'enum' in node || path.includes('propertyNames')))
        node['type'] = ['string', 'number', 'boolean', ...(path[1] === 'inputs' ? ['null'] : [])];
      if (path.at(-1) === 'after' || path.at(-1) === 'args') node['type'] = ['array', 'string'];
      if (jsonSchema.properties?.['run'] !== undefined) node['oneOf'] = KINDS.map((kind) => ({ required: [kind] }));
    },
  });
  return { title: 'roboNet workflow', ...schema, patternProperties: { '^x-': {} } };
}
