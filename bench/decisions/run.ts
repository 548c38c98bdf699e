/** Three voters beside etcd, with fsync on one disk and a client in another process. Both suites need etcd. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { measureFloor } from './floor.ts';

export type System = 'etcd' | 'other build' | 'robonet';

export interface WriteSample {
  readonly system: System;
  readonly inFlight: number;
  readonly perSecond: number;
  /** The CPU time per write of the three voters together, without the client, in microseconds. */
  readonly cpuUsEach: number;
}

export interface FailoverSample {
  readonly system: System;
  /**
   * The time from killing the leader to the next write. `frozenMs` is the same for a frozen leader, whose connections
   * stay open.
   */
  readonly killedMs: number;
  readonly frozenMs: number;
  /** The CPU use of one idle voter, as a percentage of a core. */
  readonly idleCpuPercent: number;
}

export async function runWrites({ brief, rounds, beside }: SuiteOptions): Promise<SuiteResult> {
  const samples = (await measuredInLab(
    'bench/decisions/inside.ts',
    'writes',
    String(brief ? 1 : rounds),
    ...(beside === undefined ? [] : [beside]),
  )) as readonly WriteSample[];
  const lines = Array.from(
    Map.groupBy(samples, ({ inFlight }) => inFlight),
    ([inFlight, group]) => {
      const ratio = medianOf(group, 'robonet', 'perSecond') / medianOf(group, peerIn(group), 'perSecond');
      return `Writes a second, ${String(inFlight)} in flight: ${both(group, 'perSecond')}, ratio ${ratio.toFixed(2)}; CPU µs each: ${both(group, 'cpuUsEach')}`;
    },
  );
  return { figures: samples, table: [...lines, measureFloor()].join('\n') };
}

/** Measures the time to recover from a lost leader, for roboNet and etcd with the same election timeouts. */
export async function runFailover({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  const samples = (await measuredInLab(
    'bench/decisions/inside.ts',
    'failover',
    String(brief ? 1 : rounds),
  )) as readonly FailoverSample[];
  const lines = [
    `Leader killed, ms until the next write: ${both(samples, 'killedMs')}`,
    `Leader frozen, ms until the next write: ${both(samples, 'frozenMs')}`,
    `An idle voter, % of a core: ${both(samples, 'idleCpuPercent', 1)}`,
  ];
  return { figures: samples, table: lines.join('\n') };
}

type Samples<Field extends string> = readonly (Readonly<Record<Field, number>> & { readonly system: System })[];

function peerIn(samples: readonly { readonly system: System }[]): System {
  return samples.find(({ system }) => system !== 'robonet')?.system ?? 'etcd';
}

function medianOf<Field extends string>(samples: Samples<NoInfer<Field>>, system: System, field: Field): number {
  return median(samples.filter((sample) => sample.system === system).map((sample): number => sample[field]));
}

function both<Field extends string>(samples: Samples<NoInfer<Field>>, field: Field, digits = 0): string {
  return `roboNet ${medianOf(samples, 'robonet', field).toFixed(digits)}, ${peerIn(samples)} ${medianOf(samples, peerIn(samples), field).toFixed(digits)}`;
}
