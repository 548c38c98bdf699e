import { describeCron } from '#core/terminal/cron.ts';
import { access, change, inOrderTo, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { nodePolicy, type NodePolicy, NODES_KEY } from './records.ts';

export function describePolicy(
  { on, cron, timezone, mayReboot }: NodePolicy,
  nameOf: (node: string) => string,
): string {
  const nodes = on.map(nameOf).join(', ') || 'all nodes that do not sleep';
  return `update the packages of ${nodes} ${describeCron(cron)} (${timezone}), ${mayReboot ? 'with' : 'without'} the reboots that this needs`;
}

export const rules: readonly WriteRule[] = [
  onPut(NODES_KEY, nodePolicy, (_name, policy, { nameOf }) =>
    inOrderTo("update the nodes' packages on a schedule", [access(describePolicy(policy, nameOf))]),
  ),
  onDelete(NODES_KEY, () => [change("stop updating the nodes' packages")]),
];
