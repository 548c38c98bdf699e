/** Compares the file store's S3 interface with Garage. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { condaProgram } from '#scripts/toolchain/conda.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

type Latencies = Readonly<Record<'put' | 'get' | 'list', number>>;

const BRIEF_DIVISOR = 4;
const SIZES = ['large', 'small', 'photos'];
const MEASURES = [
  { name: 'large put', amount: 1_024, unit: 'MiB/s' },
  { name: 'large get', amount: 1_024, unit: 'MiB/s' },
  { name: 'small put', amount: 10_000, unit: 'objects/s' },
  { name: 'small get', amount: 10_000, unit: 'objects/s' },
  { name: 'photos put', amount: 5_000, unit: 'photos/s' },
];

/** Compares the S3 throughput with Garage's. `--files` selects among `SIZES`. */
export async function runThroughput({ brief, rounds, files }: SuiteOptions): Promise<SuiteResult> {
  const divisor = brief ? BRIEF_DIVISOR : 1;
  const sizes = SIZES.filter((size) => files.length === 0 || files.includes(size));
  const words = [
    'throughput',
    String(rounds),
    String(divisor),
    robonetProgram(),
    condaProgram('garage=2.2.0', 'garage'),
    ...sizes,
  ];
  const figures = (await measuredInLab('bench/objects/inside.ts', ...words)) as {
    seconds: Record<string, number[]>;
    extraMb: number;
    peakMb: number;
  };
  const lines = MEASURES.filter(({ name }) => sizes.some((size) => name.startsWith(size))).map(
    ({ name, amount, unit }) => {
      const [ours = 0, theirs = 0] = ['robonet', 'garage'].map(
        (system) => amount / divisor / median(figures.seconds[`${name} ${system}`] ?? []),
      );
      return `${name}: roboNet ${ours.toFixed(0)}, Garage ${theirs.toFixed(0)} ${unit}; ratio ${(ours / theirs).toFixed(2)}`;
    },
  );
  return {
    figures,
    table: [
      ...lines,
      `extra memory for the large object: ${figures.extraMb.toFixed(0)} MB; peak ${figures.peakMb.toFixed(0)} MB`,
    ].join('\n'),
  };
}

export async function runScale({ brief }: SuiteOptions): Promise<SuiteResult> {
  const divisor = brief ? BRIEF_DIVISOR : 1;
  const figures = (await measuredInLab('bench/objects/inside.ts', 'scale', '1', String(divisor), robonetProgram())) as [
    Latencies,
    Latencies,
  ];
  const [few, many] = figures;
  const lines = (['put', 'get', 'list'] as const).map(
    (name) =>
      `${name}: ${few[name].toFixed(2)} ms at ${10_000 / divisor} objects, ${many[name].toFixed(2)} ms at ten times as many; ratio ${(many[name] / few[name]).toFixed(2)}`,
  );
  return { figures, table: lines.join('\n') };
}
