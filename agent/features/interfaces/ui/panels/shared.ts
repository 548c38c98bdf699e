/** What the built-in panels share. */
import type { AlertView } from '#agent/features/monitoring/alerts/contract.ts';
import type { NodeMetrics } from '#agent/features/monitoring/metrics/contract.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { Action, Cell, Figures, Notices, Panel, PanelRequest, Tone } from '#agent/platform/contract/panel.ts';
import { adviceOf } from '#core/errors/advice.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { PageBlock } from './protocol.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';

/** The mesh's state, read once for each page and shared by the panels. */
export interface Snapshot {
  /** The name of the operator or paired browser that views the page. Empty on a node's local socket. */
  readonly operator: string;
  readonly status: StatusAnswer;
  /** The firing alerts, or undefined if they could not be read. */
  readonly alerts: readonly AlertView[] | undefined;
  metrics(): Promise<readonly NodeMetrics[]>;
  /**
   * Lists the apps without contacting remote devices. Returns undefined while the first response is slow, and after a
   * failure.
   */
  apps(): Promise<readonly ServiceView[] | undefined>;
}

export type Blocks = readonly PageBlock<Action>[];

/** Loads the figures that features add to the overview. */
export type Tiles = () => Promise<Figures['figures']>;

export interface CorePanel extends Omit<Panel, 'load'> {
  /** Returns the count to show beside the panel's menu entry. */
  badge?(snapshot: Snapshot): number;
  load(request: PanelRequest & Snapshot & { tiles: Tiles; checklist: () => Promise<Blocks> }): Promise<Blocks>;
}

export const SEVERITY_TONES = {
  info: 'muted',
  notice: 'active',
  warning: 'warning',
  critical: 'critical',
} as const satisfies Record<string, Tone>;

export function failureBlock(error: unknown): Notices {
  const report = errorReport(error);
  return { kind: 'notices', notices: [{ tone: 'critical', text: report.message, ...adviceOf(report) }] };
}

export function time(value: number | null): Cell {
  return { value, unit: 'time' };
}

export function nodeLink(name: string): Cell {
  return { text: name, link: { panel: 'nodes', item: name } };
}

export function stateOf({ self, liveness, unstable, link, capabilities, conditions }: NodeView): {
  readonly text: string;
  readonly tone: Tone;
} {
  if (!self && liveness !== 'up') {
    if (liveness === 'suspect') return { text: 'silent', tone: 'warning' };
    return liveness === 'down' ? { text: 'offline', tone: 'critical' } : { text: liveness, tone: 'muted' };
  }
  if (unstable) return { text: 'unstable', tone: 'warning' };
  if (!self && link === 'failing') return { text: 'not reachable', tone: 'warning' };
  if (capabilities?.drain !== undefined)
    return { text: capabilities.drain === 'done' ? 'drained' : 'draining', tone: 'active' };
  const condition = conditions.find(({ until, severity }) => until === null && severity !== 'notice');
  return condition === undefined ? { text: 'online', tone: 'good' } : { text: condition.kind, tone: 'warning' };
}

export function roleOf({ leader, voter }: NodeView): 'leader' | 'voter' | 'member' {
  return leader ? 'leader' : voter ? 'voter' : 'member';
}
