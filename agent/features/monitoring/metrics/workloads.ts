/** Summarises the workloads that run on nodes as short text. Pure. */
import type { NodeMetrics } from './contract.ts';

type Listed = NonNullable<NodeMetrics['workloads']>;

const NAMED_MAX = 3;
const NOUNS: Readonly<Record<string, string>> = {
  worker: 'pool worker',
  service: 'service replica',
  voice: 'speech engine',
};

/** Counts the workloads by kind, as in "2 service replicas, 1 plugin". */
export function countWorkloads(workloads: Listed): string {
  return [...Map.groupBy(workloads, ({ kind }) => kind)]
    .map(([kind, { length }]) => `${String(length)} ${NOUNS[kind] ?? kind}${length === 1 ? '' : 's'}`)
    .join(', ');
}

/**
 * Lists the workloads by name, as in "service web, worker thumbs". If there are more than three, counts them instead.
 */
export function nameWorkloads(workloads: Listed): string {
  return workloads.length > NAMED_MAX
    ? countWorkloads(workloads)
    : workloads.map(({ kind, name }) => `${kind} ${name}`).join(', ');
}
