/** Reads a workflow file, and reports its problems by line. */
import * as z from 'zod';
import { Fault } from '#core/errors/fault.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { type FileProblem, formatProblems } from '#core/node/user-files/problem.ts';
import { readSettings } from '#core/node/user-files/read-settings.ts';
import { checkWorkflow, describeProblem } from './check.ts';
import type { WorkflowProblem } from './contract.ts';
import { KINDS, type Workflow, workflowSchema } from './definition.ts';
import { errors } from './errors.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';

export interface WorkflowFile {
  readonly workflow: Workflow;
  readonly warnings: readonly string[];
  /** Throws them with their lines, if there are any. */
  readonly refuse: (problems: readonly WorkflowProblem[]) => void;
}

export function readWorkflowFile(path: string): WorkflowFile {
  const file = readTextFile(path, LIMITS.fileBytesMax);
  if (file.kind === 'problem') throw new Fault(errors['RN-WORKFLOW-001'], `${path} cannot be read: ${file.why}`, { next: 'Check the path.' });
  return parseWorkflow(path, file.text);
}

/** Throws the mistakes that can be found without a mesh. */
export function parseWorkflow(path: string, text: string): WorkflowFile {
  const invalid = (problems: readonly FileProblem[]): Fault => {
    const sorted = problems.toSorted((a, b) => a.line - b.line);
    return new Fault(errors['RN-WORKFLOW-001'], formatProblems(path, sorted), { next: `Correct it, then run \`robonet workflow check ${path}\`.` });
  };
  const reading = readSettings(text, workflowSchema);
  if (reading.kind === 'problems') throw invalid(reading.problems);
  const refuse: WorkflowFile['refuse'] = (problems) => {
    if (problems.length > 0) throw invalid(problems.map((problem) => ({ ...reading.locate(problem.path), text: describeProblem(problem) })));
  };
  refuse(checkWorkflow(reading.settings));
  return { workflow: reading.settings, warnings: reading.warnings.map((warning) => formatProblems(path, [warning])), refuse };
}

/** For editors. It allows what the reader converts: a number or boolean for text, one name for `after`, and an empty input. */
export function workflowJsonSchema(): object {
  const schema = z.toJSONSchema(workflowSchema, {
    io: 'input',
    target: 'draft-7',
    override: ({ jsonSchema, path }) => {
      const node = jsonSchema as Record<string, unknown>;
      delete node['aliases'];
      delete node['verbatim'];
      if (node['type'] === 'string' && !('pattern' in node || 'enum' in node || path.includes('propertyNames')))
        node['type'] = ['string', 'number', 'boolean', ...(path[1] === 'inputs' ? ['null'] : [])];
      if (path.at(-1) === 'after' || path.at(-1) === 'args') node['type'] = ['array', 'string'];
      if (jsonSchema.properties?.['run'] !== undefined) node['oneOf'] = KINDS.map((kind) => ({ required: [kind] }));
    },
  });
  return { title: 'roboNet workflow', ...schema };
}
