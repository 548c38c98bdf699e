/** `robonet do --save FILE`: writes a sentence's plan as a workflow file. */
import { existsSync, writeFileSync } from 'node:fs';
import { parse } from 'node:path';
import { Document } from 'yaml';
import { type Graph, stepOf } from './plans/graph.ts';
import { interpreterOf } from '#agent/features/work/tasks/public/task-input.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { fileTrouble, readTextFile } from '#core/node/read-text-file.ts';
import type { Activity } from './definition.ts';
import { errors } from './errors.ts';
import { workflowOfPlan } from './from-plan.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';
import { parseWorkflow } from './workflow-file.ts';

/** Writes a sentence's plan to `path` as a workflow file. Runs nothing, and never overwrites a file. */
export function saveWorkflow(
  path: string,
  { sentence, steps }: { readonly sentence: string; readonly steps: Graph },
  context: VerbContext,
  dryRun = false,
): ExitCode {
  const { output } = context;
  const name =
    parse(path)
      .name.replaceAll(/[^\w-]+/g, '-')
      .replace(/^[^A-Za-z]+/, '')
      .slice(0, 63) || 'plan';
  const { triggers, steps: graph } = workflowOfPlan(name, steps, scriptActivity);
  const text = new Document(
    { name, description: sentence, triggers, steps: graph },
    { aliasDuplicateObjects: false },
  ).toString({ lineWidth: 0 });
  const { workflow } = parseWorkflow(path, text);
  const refuse = (why: string): Fault =>
    new Fault(errors.invalidWorkflow, `${path} cannot be written: ${why}`, {
      next: inTerminal('Give another path to --save.'),
    });
  if (existsSync(path)) throw refuse('it exists already');
  if (dryRun) return sayWould(context, `write the workflow ${name} to ${path}`) ?? EXIT.ok;
  try {
    writeFileSync(path, text, { flag: 'wx' });
  } catch (error) {
    throw refuse(fileTrouble(error));
  }
  output.document('workflow-file', { path, definition: workflow });
  output.line(
    `wrote ${path}; nothing ran. Next: robonet workflow ${stepOf(steps, 'schedule') === undefined ? 'run' : 'apply'} ${path}`,
  );
  return EXIT.ok;
}

/**
 * Returns an activity that embeds a local script in the workflow. The script's interpreter reads it from standard
 * input.
 */
function scriptActivity(path: string): Activity {
  const file = readTextFile(path, LIMITS.definitionBytesMax);
  if (file.kind === 'problem')
    throw new Fault(errors.invalidWorkflow, `${path} cannot be read: ${file.why}`, { next: 'Check the path.' });
  return { run: [...interpreterOf(path).slice(0, -1), '-'], stdin: file.text.replaceAll('${{', () => "${{ '$' }}{{") };
}
