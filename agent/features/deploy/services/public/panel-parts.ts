/** The parts of the web page that show a service, and the buttons that deploy it. */
import { stripVTControlCharacters } from 'node:util';
import { type Button, changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Cell, PanelRequest, Text, Tone } from '#agent/platform/contract/panel.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { deployService } from './deploy-change.ts';
import type { DeploymentPlan, DeploymentView, DeployRequest, Target } from './deployment.ts';
import type { ContainerView, ServiceView } from './schemas.ts';
import { stateWord } from './state-words.ts';

const TONES: Readonly<Record<string, Tone>> = {
  healthy: 'good',
  running: 'good',
  starting: 'active',
  updating: 'active',
  waiting: 'active',
  stopping: 'muted',
  'scaled to 0': 'muted',
  stopped: 'muted',
  completed: 'muted',
  exited: 'warning',
};

export const toneCell = (state: string): Cell => ({ text: state, tone: TONES[state] ?? 'critical' });
export const stateCell = (service: ServiceView): Cell => toneCell(stateWord(service));

/** Returns the CPU and memory cells, summed over the replicas or containers that report those values. */
export function usageCells(replicas: readonly Pick<ContainerView, 'cpuPercent' | 'memoryBytes'>[]): readonly Cell[] {
  const sum = (field: 'cpuPercent' | 'memoryBytes'): number | null =>
    replicas.reduce<number | null>(
      (total, { [field]: value }) => (value === undefined ? total : (total ?? 0) + value),
      null,
    );
  return [
    { value: sum('cpuPercent'), unit: 'percent' },
    { value: sum('memoryBytes'), unit: 'bytes' },
  ];
}

/** Returns a button whose request needs no form. */
export function deployAction(
  api: ApiCaller,
  name: string,
  target: Target,
  button: Button<DeployRequest, DeploymentPlan, ServiceView>,
): Action {
  return changeAction(api, deployService, { name, target }, button);
}

export function startAction(api: ApiCaller, { name }: Pick<ServiceView, 'name'>): Action {
  return deployAction(api, name, { kind: 'start' }, { label: 'Start', primary: true });
}

export function stopOrStartAction(api: ApiCaller, service: ServiceView): Action {
  if (service.spec.replicas === 0) return startAction(api, service);
  return deployAction(api, service.name, { kind: 'stop' }, { label: 'Stop', danger: true });
}

export function describeDeployment({ name, phase, progress, error, unplaced }: DeploymentView): {
  text: string;
  tone: Tone;
} {
  const cause = error?.message ?? 'see its log';
  if (phase === 'done') return { text: `The last change of ${name} is complete.`, tone: 'good' };
  if (phase === 'failed') return { text: `The change of ${name} failed: ${cause}`, tone: 'critical' };
  if (phase === 'undone') return { text: `The change of ${name} was undone, because ${cause}`, tone: 'critical' };
  if (phase === 'approval') {
    return {
      text: `The change of ${name} waits for an admin's approval, under Approvals.`,
      tone: 'active',
    };
  }
  if (unplaced !== undefined) return { text: `${name} waits for a node: ${unplaced}`, tone: 'warning' };
  const doing = { preparing: 'Preparing', 'rolling-out': 'Changing', undoing: 'Undoing the failed change of' }[phase];
  return { text: [`${doing} ${name}…`, ...progress].join(' '), tone: 'active' };
}

/**
 * Returns a service's log as a block of the page. Each line names its container, or its node if the service has no
 * containers. `query` selects one container.
 */
export async function logBlock({ api, query, timeZone }: PanelRequest, { name, spec }: ServiceView): Promise<Text> {
  const containers = Object.keys(spec.containers ?? {});
  const stamp = new Intl.DateTimeFormat('en', {
    day: 'numeric',
    month: 'short',
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
    hourCycle: 'h23',
    timeZone,
  });
  const lines = await Array.fromAsync(
    api.stream('services.logs', { name, container: containers.find((each) => each === query) }),
    ({ at, node, container = node, text }) => `${stamp.format(at)}  ${container}  ${stripVTControlCharacters(text)}`,
  ).catch((error: unknown) => [`The log cannot be shown: ${messageOf(error)}.`]);
  return { kind: 'text', title: 'Log', text: lines.join('\n'), ...(containers.length > 1 && { filters: containers }) };
}
