/** Plans and saves the workflows of an apply file. */
import type { AgentClient } from '#agent/api/client.ts';
import { invalid } from '#agent/features/cluster/config/public/catalog.ts';
import { AUTO_UPDATE_PREFIX, isScheduleName } from '#agent/features/work/workflows/public/schedule-draft.ts';
import { readWorkflowFile, type WorkflowFile } from '#agent/features/work/workflows/public/workflow-file.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { checkWorkflowCount } from './mesh-limits.ts';

export interface WorkflowChange {
  readonly name: string;
  readonly change: 'created' | 'updated' | 'removed';
  /** The workflow to save. Undefined for a removal. */
  readonly definition?: WorkflowFile['workflow'];
}

export function readWorkflows(paths: readonly string[], { output }: VerbContext): readonly WorkflowFile[] {
  const files = paths.map(readWorkflowFile);
  const twice = files.find(
    ({ workflow }, index) => files.findIndex((other) => other.workflow.name === workflow.name) < index,
  );
  if (twice !== undefined) throw invalid(`two workflows are called ${twice.workflow.name}`, 'Rename one of them.');
  output.note(...files.flatMap(({ warnings }) => warnings));
  return files;
}

interface Options {
  readonly prune: boolean;
  /**
   * True to defer the check of each workflow until it is saved, because the same run may add labels and skills that it
   * needs.
   */
  readonly checksLater: boolean;
}

/** Returns the workflows that the apply file creates, updates or removes. Changes nothing. */
export async function planWorkflows(
  client: AgentClient,
  files: readonly WorkflowFile[],
  { prune, checksLater }: Options,
  { signal }: VerbContext,
): Promise<readonly WorkflowChange[]> {
  const { workflows: saved } = await client.call('workflows.list', {}, { signal });
  checkWorkflowCount(
    files.map(({ workflow }) => workflow.name),
    saved.map(({ name }) => name),
  );
  const changes: WorkflowChange[] = [];
  for (const { workflow: definition, refuse } of files) {
    const { name } = definition;
    const problems = await client.call('workflows.check', { definition, inputs: {} }, { signal });
    if (!checksLater) refuse(problems);
    const version =
      problems.length > 0
        ? null
        : (await client.call('workflows.apply', { definition, dryRun: true }, { signal })).version;
    const before = saved.find((each) => each.name === name);
    if (before?.version !== version)
      changes.push({ name, change: before === undefined ? 'created' : 'updated', definition });
  }
  for (const { name } of prune ? saved : [])
    if (
      !isScheduleName(name) &&
      !name.startsWith(AUTO_UPDATE_PREFIX) &&
      !files.some(({ workflow }) => workflow.name === name)
    )
      changes.push({
        name,
        change: 'removed',
      });
  return changes;
}
