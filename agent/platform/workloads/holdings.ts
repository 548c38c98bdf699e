/** What a node's workloads mean for a drain. Pure. */
import type { Holding, WorkloadIdentity, WorkloadKind } from '../workloads.ts';

/** A plugin runs on every node that it matches, so nothing takes over from it. Its skills run as tasks. */
const DEFAULTS: Readonly<Record<WorkloadKind, (name: string) => Pick<Holding, 'blocks' | 'next' | 'text'>>> = {
  task: (name) => ({ text: `task ${name} is running`, blocks: true }),
  worker: (name) => ({ text: `a worker of pool ${name} has not finished its jobs`, blocks: true, next: `robonet pool status ${name}` }),
  service: (name) => ({ text: `service ${name} still runs there`, blocks: true, next: `robonet service list ${name}` }),
  plugin: (name) => ({ text: `plugin ${name} runs there and stops with the node`, blocks: false }),
  voice: (name) => ({ text: `${name} is in progress`, blocks: true }),
  action: (name) => ({ text: `the action ${name} is in progress`, blocks: true }),
};

/** A feature's holding without a folder replaces the default for the same workload. */
export function holdingsOf(workloads: readonly WorkloadIdentity[], added: readonly Holding[]): readonly Holding[] {
  const undescribed = workloads.filter(({ kind, name }) => !added.some((each) => each.kind === kind && each.name === name && each.folder === undefined));
  return [...undescribed.map(({ kind, name }) => ({ kind, name, ...DEFAULTS[kind](name) })), ...added];
}
