/** What the built-in panels share. */
import type { AlertView } from '#agent/features/monitoring/alerts/contract.ts';
import type { NodeMetrics } from '#agent/features/monitoring/metrics/contract.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { Action, Cell, Figures, Notices, Panel, PanelRequest, Tone } from '#agent/platform/contract/panel.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { PageBlock } from './protocol.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';

/** Read once for each page. */
export interface Snapshot {
  /** The name of the person or device that looks. Empty for the owner of a node. */
  readonly operator: string;
  readonly status: StatusAnswer;
  /** The firing ones; undefined if they could not be read. */
  readonly alerts: readonly AlertView[] | undefined;
  metrics(): Promise<readonly NodeMetrics[]>;
  /** Asks no remote device. Undefined while the first answer is slow, and after a failure. */
  apps(): Promise<readonly ServiceView[] | undefined>;
}

export type Blocks = readonly PageBlock<Action>[];

/** The figures that features add to the overview. */
export type Tiles = () => Promise<Figures['figures']>;

export interface CorePanel extends Omit<Panel, 'load'> {
  /** A count in the menu. */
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
  const { message, next } = errorReport(error);
  return { kind: 'notices', notices: [{ tone: 'critical', text: message, next }] };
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
