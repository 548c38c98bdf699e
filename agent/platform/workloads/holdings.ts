/** What a node's workloads mean for a drain. Pure. */
import * as z from 'zod';
import { printable } from '#core/terminal/table.ts';
import type { Holding, WorkloadIdentity, WorkloadKind } from './workloads.ts';
import type { DataLoss } from '#core/errors/loss.ts';

export const holdingSchema = z.object({
  kind: z.string(),
  name: z.string(),
  text: z.string(),
  blocks: z.boolean().describe('the node is not safe to unplug while it holds this'),
  isStuck: z.boolean().optional().describe('it blocks, and cannot move until somebody acts'),
  isProvisional: z.boolean().optional().describe('it is listed only because a check is still running'),
  folder: z.string().optional().describe('a folder whose data stays on the node'),
  movesTo: z.array(z.string()).readonly().optional().describe('for volumes that can move, their online standbys'),
  next: z.string().optional(),
});

/**
 * How each kind of workload is reported during a drain. A plugin does not block: it runs on every matching node, so
 * nothing takes over from it, and its skills run as tasks.
 */
const DEFAULTS: Readonly<Record<WorkloadKind, (name: string) => Pick<Holding, 'blocks' | 'next' | 'text'>>> = {
  task: (name) => ({ text: `task ${name} is running`, blocks: true }),
  worker: (name) => ({
    text: `a worker of pool ${name} has not finished its jobs`,
    blocks: true,
    next: `Run \`robonet pool status ${name}\`.`,
  }),
  service: (name) => ({
    text: `service ${name} still runs there`,
    blocks: true,
    next: `If it does not move, run \`robonet service list ${name}\`.`,
  }),
  plugin: (name) => ({ text: `plugin ${name} runs there and stops with the node`, blocks: false }),
  voice: (name) => ({ text: `${name} is in progress`, blocks: true }),
  action: (name) => ({ text: `the action ${name} is in progress`, blocks: true }),
  backup: (name) => ({ text: `the backup ${name} is in progress`, blocks: true }),
};

/**
 * Lists what a node holds: a default entry for each workload, and the entries that features added. An added entry
 * without a folder replaces the default for the same workload.
 */
export function holdingsOf(workloads: readonly WorkloadIdentity[], added: readonly Holding[]): readonly Holding[] {
  const undescribed = workloads.filter(
    ({ kind, name }) => !added.some((each) => each.kind === kind && each.name === name && each.folder === undefined),
  );
  return [...undescribed.map(({ kind, name }) => ({ kind, name, ...DEFAULTS[kind](name) })), ...added];
}

/**
 * Whether this may be the only copy of some data. Volumes count even if they have standbys, which may lack the latest
 * writes. So does an entry for a failed check.
 */
export function mayBeOnlyCopy({ kind, folder }: Pick<Holding, 'kind' | 'folder'>): boolean {
  return ['volume', 'objects', 'unknown'].includes(kind) || folder !== undefined;
}

export function lossOf({ kind, name, text }: Holding, node: string): DataLoss {
  return { id: `${kind}:${name}@${node}`, text };
}

export function onlyCopiesAmong(holdings: readonly Holding[], node: string): readonly DataLoss[] {
  return holdings.filter(mayBeOnlyCopy).map((holding) => lossOf(holding, node));
}

export function describeOnlyCopies(node: string, copies: readonly Pick<Holding, 'text'>[]): string {
  return printable(`${node} has data that may exist nowhere else: ${copies.map(({ text }) => text).join('; ')}`);
}
