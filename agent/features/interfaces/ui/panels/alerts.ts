/** Firing and past alerts, and silences. */
import type { AlertView } from '#agent/features/monitoring/alerts/contract.ts';
import type { Action, Cell } from '#agent/platform/contract/panel.ts';
import { HOUR } from '#core/time/time.ts';
import { type CorePanel, SEVERITY_TONES, time } from './shared.ts';

export const alertsPanel: CorePanel = {
  id: 'alerts',
  title: 'Alerts',
  badge: ({ alerts = [] }) =>
    alerts.filter(({ acknowledgedBy, silenced }) => acknowledgedBy === null && !silenced).length,
  async load({ api }) {
    const { alerts, silences } = await api.call('alerts.list', { all: true });
    return [
      {
        kind: 'table',
        title: 'Firing',
        columns: ['Alert', 'Severity', 'Summary', 'Started', 'Handled'],
        rows: alerts
          .filter(({ state }) => state === 'firing')
          .map((alert) => ({ cells: [...cellsOf(alert), handling(alert)], actions: actionsOf(alert) })),
        empty: 'No alert is firing.',
      },
      {
        kind: 'table',
        title: 'Silences',
        columns: ['Rule', 'Node', 'By', 'Ends'],
        rows: silences.map(({ id, rule, node, by, until }) => ({
          cells: [rule ?? 'all rules', node ?? 'all nodes', by, time(until)],
          actions: [{ label: 'End', method: 'alerts.unsilence', input: { id } }],
        })),
        empty: 'Nothing is silenced.',
      },
      {
        kind: 'table',
        title: 'History',
        columns: ['Alert', 'Severity', 'Summary', 'Started', 'Resolved'],
        rows: alerts
          .filter(({ state }) => state !== 'firing')
          .map((alert) => ({ cells: [...cellsOf(alert), time(alert.endedAt)] })),
        empty: 'No earlier alerts.',
      },
    ];
  },
};

function cellsOf({ rule, severity, summary, plain, startedAt }: AlertView): readonly Cell[] {
  return [
    plain?.headline ?? rule,
    { text: severity, tone: SEVERITY_TONES[severity] },
    plain?.data ?? summary,
    time(startedAt),
  ];
}

function handling({ acknowledgedBy, silenced }: AlertView): Cell {
  return acknowledgedBy === null ? (silenced ? 'silenced' : null) : `acknowledged by ${acknowledgedBy}`;
}

function actionsOf({ id, rule, acknowledgedBy, silenced }: AlertView): readonly Action[] {
  const acknowledge: Action = { label: 'Acknowledge', method: 'alerts.acknowledge', input: { alert: id } };
  const silence: Action = { label: 'Silence 1 h', method: 'alerts.silence', input: { rule, forMs: HOUR } };
  return [...(acknowledgedBy === null ? [acknowledge] : []), ...(silenced ? [] : [silence])];
}
