/** Workloads in a few words. Pure. */
import type { NodeMetrics } from './contract.ts';

type Listed = NonNullable<NodeMetrics['workloads']>;

const NAMED_MAX = 3;
const NOUNS: Readonly<Record<string, string>> = {
  worker: 'pool worker',
  service: 'service replica',
  voice: 'speech engine',
};

/** Such as "2 service replicas, 1 plugin". */
export function countWorkloads(workloads: Listed): string {
  return [...Map.groupBy(workloads, ({ kind }) => kind)]
    .map(([kind, { length }]) => `${String(length)} ${NOUNS[kind] ?? kind}${length === 1 ? '' : 's'}`)
    .join(', ');
}

/** Such as "service web, worker thumbs". Many are counted instead. */
export function nameWorkloads(workloads: Listed): string {
  return workloads.length > NAMED_MAX
    ? countWorkloads(workloads)
    : workloads.map(({ kind, name }) => `${kind} ${name}`).join(', ');
}
