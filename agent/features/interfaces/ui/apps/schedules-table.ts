/** An app's scheduled commands, with their last and next run. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { runSchedule } from '#agent/features/deploy/services/public/schedule-change.ts';
import type { ScheduleStatus, ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import type { Cell, PanelRequest, Row, Table } from '#agent/platform/contract/panel.ts';

export function schedulesTable(request: PanelRequest, { name: app, spec, replicas }: ServiceView): Table {
  const { api, formatDate } = request;
  const rows = Object.keys(spec.schedules ?? {}).flatMap((schedule): Row[] => {
    const reports = replicas.flatMap(({ node, schedules = [] }) =>
      schedules.filter(({ name }) => name === schedule).map((status) => ({ node, status })),
    );
    // Only the node that runs the app reports its runs.
    if (reports.length === 0) return [{ cells: [schedule, 'unknown', `once ${app} runs`, null] }];
    return reports.map(({ node, status }) => ({
      cells: [
        schedule,
        lastRunCell(request, status),
        status.overdue === undefined
          ? formatDate(status.next)
          : { text: `overdue: ${status.overdue}`, tone: 'warning' },
        spec.mode === 'global' ? node : null,
      ],
      actions: [changeAction(api, runSchedule, { name: app, schedule, node }, { label: 'Run now' })],
    }));
  });
  const columns = ['Command', 'Last run', 'Next run', 'Node'];
  return { kind: 'table', title: 'Scheduled commands', columns, rows, empty: '' };
}

function lastRunCell({ formatDate }: PanelRequest, { last, runningSince }: ScheduleStatus): Cell {
  if (runningSince !== undefined) return { text: `running since ${formatDate(runningSince)}`, tone: 'active' };
  if (last === undefined) return 'never';
  return last.failure === undefined
    ? { text: `succeeded ${formatDate(last.at)}`, tone: 'good' }
    : { text: `failed ${formatDate(last.at)}: ${last.failure}`, tone: 'critical' };
}
