import type * as z from 'zod';
import { expectedRequest } from '#agent/platform/contract/backup.ts';
import type { StateKind } from '#agent/platform/feature.ts';
import type { GrantRequest } from './contract.ts';
import { describeProblem } from './public/check.ts';
import { type Workflow, workflowSchema } from './public/definition.ts';
import { scheduleRecord } from './public/records.ts';
import { NodeRenaming } from './node-renaming.ts';
import { Repository } from './repository.ts';

const savedSchedule = scheduleRecord.pick({ sentence: true, steps: true });

/** The right that a restore's plan lists for each workflow, because whoever restores a workflow becomes its author. */
const AUTHORSHIP = 'your rights as its author';

const workflows: StateKind<Workflow> = {
  kind: 'workflow',
  schema: workflowSchema,
  list: ({ store }) => {
    const repository = new Repository(store);
    const saved = repository.saved.list().filter(({ value }) => value.schedule === undefined);
    return saved.map(({ key, value }) => ({ name: key, value: repository.definition(value.version) }));
  },
  plan: async ({ value }, { api, approve, nodes, replacedNodes }) => {
    const renaming = new NodeRenaming(replacedNodes);
    const definition = renaming.inWorkflow(value);
    const wanted = { workflow: definition, inputs: {}, isSaved: true };
    const shown = await api.call('workflows.grant-request', wanted);
    const problems = await api.call('workflows.check', { definition, inputs: {} });
    const requestOf = (grant: GrantRequest): GrantRequest & { readonly name: 'workflows.grant' } => ({
      name: 'workflows.grant',
      input: grant.input,
      nodes: grant.nodes.map((name) => nodes.find((node) => node.name === name)?.aid ?? name),
    });
    return {
      writes: shown === null ? [] : [expectedRequest(requestOf(shown))],
      grants: [AUTHORSHIP, ...(shown === null ? [] : [shown.input.steps])],
      notes: [
        ...renaming.notes,
        ...problems.map((problem) => `only if the other steps solve this: ${describeProblem(problem)}`),
      ],
      apply: async () => {
        await api.call('workflows.apply', { definition, dryRun: true });
        const grant = await api.call('workflows.grant-request', wanted);
        if (grant !== null) await approve(await api.call('approvals.request', requestOf(grant)));
        await api.call('workflows.apply', { definition });
      },
    };
  },
};

const schedules: StateKind<z.infer<typeof savedSchedule>> = {
  kind: 'schedule',
  schema: savedSchedule,
  // A restored schedule gets a new id, so its sentence identifies it.
  list: ({ store }) =>
    new Repository(store).saved
      .list()
      .flatMap(({ value: { schedule } }) =>
        schedule === undefined ? [] : [{ name: `"${schedule.sentence}"`, value: savedSchedule.parse(schedule) }],
      ),
  plan: ({ value }, { api, replacedNodes }) => {
    const renaming = new NodeRenaming(replacedNodes);
    const steps = renaming.inSchedule(value.steps);
    return {
      grants: [AUTHORSHIP],
      notes: [...renaming.notes],
      apply: () => api.call('schedule-add', { ...value, steps }),
    };
  },
};

export const kinds: readonly StateKind[] = [workflows, schedules];
