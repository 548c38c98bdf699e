/** The workflows page: saved workflows and runs, and the live graph of one run. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Block, Cell, Panel, PanelRequest, Tone } from '#agent/platform/contract/panel.ts';
import { cancelRun, decideStep, retryRun, startRun } from './changes.ts';
import type { ApprovalView, RunView, StepView } from './contract.ts';
import { detailOf, isItem, reportLines, stateOf } from './run-text.ts';

const TONES: Readonly<Record<StepView['state'], Tone>> = {
  pending: 'muted',
  waiting: 'warning',
  running: 'active',
  succeeded: 'good',
  failed: 'critical',
  skipped: 'muted',
  cancelled: 'warning',
};
const DETAIL_CHARACTERS = 200;

const runLink = (id: string): Cell => ({ text: id, code: true, link: { panel: 'workflows', item: id } });

function answers(api: ApiCaller, { run, step }: Pick<ApprovalView, 'run' | 'step'>): readonly Action[] {
  return [
    changeAction(api, decideStep, { run, step, approved: true }, { label: 'Approve' }),
    changeAction(api, decideStep, { run, step, approved: false }, { label: 'Reject', danger: true }),
  ];
}

async function overview({ api }: PanelRequest): Promise<readonly Block[]> {
  const [{ workflows, runs }, approvals] = await Promise.all([
    api.call('workflows.list', {}),
    api.call('workflows.approvals', {}),
  ]);
  const waiting: Block = {
    kind: 'table',
    title: 'Waiting for approval',
    columns: ['Run', 'Workflow', 'Step', 'Question'],
    rows: approvals.map((one) => ({
      cells: [runLink(one.run), one.workflow, one.step, one.message],
      actions: answers(api, one),
    })),
    empty: '',
  };
  return [
    ...(approvals.length === 0 ? [] : [waiting]),
    {
      kind: 'table',
      title: 'Saved workflows',
      columns: ['Workflow', 'Description', 'Triggers', 'Next run'],
      rows: workflows.map(({ name, description, triggers, nextAt }) => ({
        cells: [name, description, triggers.join(', ') || null, { value: nextAt, unit: 'time' }],
        actions: [changeAction(api, startRun, { workflow: name }, { label: 'Run' })],
      })),
      empty: 'No saved workflows. Add one with `robonet workflow apply FILE`.',
    },
    {
      kind: 'table',
      title: 'Runs',
      columns: ['Run', 'Workflow', 'State', 'Trigger', 'Started', 'Time'],
      rows: runs.map(({ id, workflow, state, trigger, startedAt, endedAt }) => ({
        cells: [
          runLink(id),
          workflow,
          { text: state, tone: TONES[state] },
          trigger.kind,
          { value: startedAt, unit: 'time' },
          { value: endedAt && endedAt - startedAt, unit: 'ms' },
        ],
      })),
      empty: 'No runs. Start one with `robonet workflow run FILE`.',
    },
  ];
}

function details(api: ApiCaller, run: RunView): readonly Block[] {
  const { id, workflow, state, version, trigger, startedAt, coordinator, steps } = run;
  const report = reportLines(run);
  const detail = (step: StepView): string => detailOf(step, run).slice(0, DETAIL_CHARACTERS);
  const stateCell = (step: StepView): { readonly text: string; readonly tone: Tone } => ({
    text: stateOf(step),
    tone: TONES[step.state],
  });
  const action: Action =
    state === 'running'
      ? changeAction(api, cancelRun, { run: id }, { label: 'Cancel', danger: true })
      : changeAction(api, retryRun, ({ from = '' }) => ({ run: id, from: from === '' ? undefined : from }), {
          label: 'Retry',
          subject: id,
          fields: [{ name: 'from', label: 'From step', optional: true }],
        });
  return [
    {
      kind: 'details',
      title: `Run ${id} of ${workflow}`,
      entries: [
        ['State', { text: state, tone: TONES[state] }],
        ['Trigger', trigger.kind],
        ['Started', { value: startedAt, unit: 'time' }],
        ['Version', { text: version, code: true }],
        ['Coordinator', coordinator],
      ],
      actions: [action],
    },
    {
      kind: 'graph',
      title: 'Graph',
      steps: steps
        .filter((step) => !isItem(step))
        .map((step) => ({
          id: step.name,
          label: step.name,
          needs: step.after,
          detail: detail(step),
          state: stateCell(step),
        })),
    },
    {
      kind: 'table',
      title: 'Steps',
      columns: ['Step', 'State', 'Node', 'Attempts', 'Result'],
      rows: steps.map((step) => ({
        cells: [step.name, stateCell(step), step.attempts.at(-1)?.node ?? null, step.attempts.length, detail(step)],
        actions: step.question === undefined ? [] : answers(api, { run: id, step: step.name }),
      })),
      empty: '',
    },
    ...(report.length === 0 ? [] : [{ kind: 'text', title: 'Report', text: report.join('\n') } as const]),
  ];
}

export const panels: readonly Panel[] = [
  {
    id: 'workflows',
    title: 'Workflows',
    load: async (request) =>
      request.item === undefined
        ? overview(request)
        : details(request.api, await request.api.call('workflows.show', { run: request.item })),
  },
];
